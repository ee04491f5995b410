# Publishes the web site on GitHub Pages. Runs only when it is started by hand.
name: Site

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/setup-maven
      - uses: actions/setup-node@v7
        with:
          node-version-file: .ci/site/package.json
      - id: pages
        uses: actions/configure-pages@v6
      - run: .ci/site-build
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}/
          SITE_SOURCES: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site/html

  # Only this job may publish, and it runs no code of the project or of npm.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
