package org.hatask.neighbours;

import eu.maveniverse.maven.mima.context.Context;
import eu.maveniverse.maven.mima.context.ContextOverrides;
import eu.maveniverse.maven.mima.context.Runtimes;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.aether.DefaultRepositorySystemSession;
import org.eclipse.aether.RepositoryException;
import org.eclipse.aether.artifact.Artifact;
import org.eclipse.aether.artifact.DefaultArtifact;
import org.eclipse.aether.collection.CollectRequest;
import org.eclipse.aether.repository.WorkspaceReader;
import org.eclipse.aether.repository.WorkspaceRepository;
import org.eclipse.aether.resolution.ArtifactDescriptorRequest;
import org.eclipse.aether.resolution.ArtifactDescriptorResult;
import org.eclipse.aether.resolution.DependencyRequest;
import org.eclipse.aether.util.filter.DependencyFilterUtils;

/**
 * Writes a POM for each {@link Neighbour}, without and with the starter, and for each {@link AgentSetup}. Maven's resolver computes the
 * class path of each POM by itself, because the versions and the exclusions that win depend on the whole POM. The build runs this class
 * before the tests.
 */
public final class ClassPaths implements WorkspaceReader {

    private static final Path ROOT = Path.of("../../..");
    private static final Path OUTPUT = Path.of("target", "class-paths");
    private static final Pattern OWN_ARTIFACT_ID = Pattern.compile("(?m)^  <artifactId>(.+)</artifactId>");

    private final WorkspaceRepository repository = new WorkspaceRepository();

    /** The POMs of the published modules and of the applications, by their artifact ids. */
    private final Map<String, Path> poms = new HashMap<>();

    private final String version;

    private ClassPaths(String version) throws IOException {
        this.version = version;
        try (Stream<Path> files = Files.find(ROOT, 3, (file, attributes) -> file.endsWith("pom.xml"))) {
            for (Path pom : files.toList()) {
                Matcher id = OWN_ARTIFACT_ID.matcher(Files.readString(pom));
                if (id.find()) {
                    poms.put(id.group(1), pom);
                }
            }
        }
    }

    /** Takes the version of HA Task as the argument. */
    public static void main(String[] arguments) throws IOException, RepositoryException {
        ClassPaths classPaths = new ClassPaths(arguments[0]);
        Files.createDirectories(OUTPUT);
        ContextOverrides settings = ContextOverrides.create()
                .withUserSettings(true)
                .offline(Boolean.getBoolean("offline"))
                .build();
        try (Context maven = Runtimes.INSTANCE.getRuntime().create(settings)) {
            for (Neighbour neighbour : Neighbour.values()) {
                classPaths.write(maven, name(neighbour, false), neighbour.project, false);
                classPaths.write(maven, name(neighbour, true), neighbour.project, true);
            }
            for (AgentSetup setup : AgentSetup.values()) {
                classPaths.write(maven, setup.name(), setup.project, true);
            }
        }
    }

    static String name(Neighbour neighbour, boolean withStarter) {
        return neighbour + (withStarter ? "-with" : "-without");
    }

    static List<Path> read(Neighbour neighbour, boolean withStarter) throws IOException {
        return read(name(neighbour, withStarter));
    }

    static List<Path> read(String name) throws IOException {
        return Files.readAllLines(OUTPUT.resolve(name + ".txt")).stream()
                .map(Path::of)
                .toList();
    }

    private void write(Context maven, String name, Neighbour.Project project, boolean withStarter)
            throws IOException, RepositoryException {
        // In the first place, the starter's versions and exclusions win over others at the same depth.
        String dependencies = withStarter ? dependencies(List.of(own(project.starter())), "") : "";
        dependencies += dependencies(project.dependencies, "");
        if (!project.dependenciesOfLibrary.isEmpty()) {
            writePom(name + "-library", project, dependencies(project.dependenciesOfLibrary, ""));
            dependencies += dependencies(List.of(own(name + "-library")), "<type>pom</type>");
        }
        writePom(name, project, dependencies);

        var session = new DefaultRepositorySystemSession(maven.repositorySystemSession()).setWorkspaceReader(this);
        Artifact application = new DefaultArtifact("org.hatask", name, "pom", version);
        ArtifactDescriptorResult pom = maven.repositorySystem()
                .readArtifactDescriptor(
                        session, new ArtifactDescriptorRequest(application, maven.remoteRepositories(), null));
        CollectRequest graph = new CollectRequest(
                        pom.getDependencies(), pom.getManagedDependencies(), maven.remoteRepositories())
                .setRootArtifact(application);
        List<String> jars = maven
                .repositorySystem()
                .resolveDependencies(
                        session, new DependencyRequest(graph, DependencyFilterUtils.classpathFilter("runtime")))
                .getArtifactResults()
                .stream()
                .map(result -> result.getArtifact().getFile().getAbsolutePath())
                .toList();
        Files.write(OUTPUT.resolve(name + ".txt"), jars);
    }

    private String own(String artifactId) {
        return "org.hatask:" + artifactId + ":" + version;
    }

    private void writePom(String name, Neighbour.Project project, String dependencies) throws IOException {
        String pom = """
                <project>
                <modelVersion>4.0.0</modelVersion>
                <parent>%s<relativePath/></parent>
                %s
                <dependencyManagement><dependencies>
                %s</dependencies></dependencyManagement>
                <dependencies>
                %s</dependencies>
                </project>
                """.formatted(
                        coordinates("org.springframework.boot:spring-boot-starter-parent:" + project.bootVersion),
                        coordinates(own(name)),
                        dependencies(project.boms, "<type>pom</type><scope>import</scope>"),
                        dependencies);
        poms.put(name, Files.writeString(OUTPUT.resolve(name + ".pom"), pom));
    }

    private static String dependencies(List<String> artifacts, String furtherElements) {
        return artifacts.stream()
                .map(artifact -> "<dependency>" + coordinates(artifact) + furtherElements + "</dependency>\n")
                .collect(Collectors.joining());
    }

    private static String coordinates(String artifact) {
        String[] parts = artifact.split(":");
        return "<groupId>" + parts[0] + "</groupId><artifactId>" + parts[1] + "</artifactId>"
                + (parts.length > 2 ? "<version>" + parts[2] + "</version>" : "");
    }

    /** Takes HA Task from this build, which does not install it. */
    @Override
    public File findArtifact(Artifact artifact) {
        if (!artifact.getGroupId().equals("org.hatask")) {
            return null;
        }
        Path pom = poms.get(artifact.getArtifactId());
        String jar = "target/" + artifact.getArtifactId() + "-" + version + ".jar";
        return (artifact.getExtension().equals("pom") ? pom : pom.resolveSibling(jar))
                .toAbsolutePath()
                .normalize()
                .toFile();
    }

    @Override
    public List<String> findVersions(Artifact artifact) {
        return artifact.getGroupId().equals("org.hatask") ? List.of(version) : List.of();
    }

    @Override
    public WorkspaceRepository getRepository() {
        return repository;
    }
}
