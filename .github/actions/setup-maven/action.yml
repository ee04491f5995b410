name: Set up Maven
description: Uses the system's Maven, which is too old for the build, to download the required version. Puts that version on the PATH.

runs:
  using: composite
  steps:
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        cd "$RUNNER_TEMP"
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
          -Dartifact="org.apache.maven:apache-maven:$VERSION:tar.gz:bin" -DoutputDirectory="$PWD" -DmarkersDirectory="$PWD"
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
