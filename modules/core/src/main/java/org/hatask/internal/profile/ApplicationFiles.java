package org.hatask.internal.profile;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.PropertySourceLoader;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.util.ClassUtils;
import org.springframework.util.ResourceUtils;
import org.springframework.util.StringUtils;

/** The application's own files, without those of its libraries. Each query reads the files again, so ask only during the startup. */
public record ApplicationFiles(ConfigurableListableBeanFactory beans, Environment environment) {

    private static final Logger log = LoggerFactory.getLogger(ApplicationFiles.class);

    /** Matches the class directories of Maven, Gradle, IntelliJ IDEA and Eclipse. The group is the directory of the project. */
    private static final Pattern BUILD_OUTPUT = Pattern.compile(
            "(file:.*/)(?:target/(?:test-)?classes|build/classes/[^/]+/[^/]+|out/(?:production|test)/[^/]+|bin/[^/]+)/");

    private static final List<String> BUILD_FILES =
            List.of("pom.xml", "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts");

    /**
     * A property that is set only while a profile is active.
     *
     * @param profile a name, or an expression such as {@code prod | staging}
     */
    public record ProfileSetting(String property, String profile, String file) {}

    /** @param conditions the profiles of the importing documents, of the file name and of the document. One of each list must be active */
    private record Document(String file, List<List<String>> conditions, Binder values) {}

    /** Returns false if the main class is in a build directory, as in an IDE. An image may hold unpacked classes, but has no build file. */
    public boolean isPackaged() {
        String root = rootOfMainClass();
        if (root == null) {
            return false;
        }
        Matcher output = BUILD_OUTPUT.matcher(root);
        return !output.matches()
                || BUILD_FILES.stream()
                        .noneMatch(name -> new DefaultResourceLoader()
                                .getResource(output.group(1) + name)
                                .exists());
    }

    /**
     * Finds the inactive profiles that set the property.
     *
     * @param accepts tests the value, in which a placeholder may remain unresolved
     */
    public List<ProfileSetting> findInInactiveProfiles(String property, Predicate<String> accepts) {
        List<ProfileSetting> found = new ArrayList<>();
        for (Document document : documentsThatSet(property, accepts)) {
            document.conditions().stream()
                    .filter(profiles -> !environment.acceptsProfiles(Profiles.of(profiles.toArray(String[]::new))))
                    .findFirst()
                    .ifPresent(profiles ->
                            found.add(new ProfileSetting(property, String.join(" | ", profiles), document.file())));
        }
        return found;
    }

    /** Returns whether a file sets the property, even if its profile is inactive or another source overrides the value. */
    public boolean isSetInAnyFile(String property, Predicate<String> accepts) {
        return !documentsThatSet(property, accepts).isEmpty();
    }

    private List<Document> documentsThatSet(String property, Predicate<String> accepts) {
        List<Document> found = new ArrayList<>();
        for (String name : list(Binder.get(environment), "spring.config.name", "application")) {
            for (Resource file : configurationFiles(directories(name), name)) {
                found.addAll(withImports(file, name, List.of(), Set.of()));
            }
        }
        found.removeIf(document -> {
            String value = document.values().bind(property, String.class).orElse(null);
            return value == null
                    || !accepts.test(environment.resolvePlaceholders(value).strip());
        });
        return found;
    }

    /**
     * Returns the documents of a file, and those of the files that it imports.
     *
     * @param name the file's name without its profile and extension
     * @param importers the files that lead to this one, at which a cycle ends
     */
    private List<Document> withImports(
            Resource file, String name, List<List<String>> inherited, Set<Resource> importers) {
        Set<Resource> path = new HashSet<>(importers);
        if (!path.add(file)) {
            return List.of();
        }
        String fileName = String.valueOf(file.getFilename());
        String suffix = StringUtils.stripFilenameExtension(fileName).substring(name.length());
        List<Document> found = new ArrayList<>();
        for (PropertySource<?> source : documents(file)) {
            Binder values = new Binder(ConfigurationPropertySources.from(source));
            List<List<String>> conditions = new ArrayList<>(inherited);
            conditions.add(suffix.isEmpty() ? List.of() : List.of(suffix.substring(1)));
            conditions.add(list(values, "spring.config.activate.on-profile"));
            conditions.removeIf(List::isEmpty);
            found.add(new Document(fileName, conditions, values));
            for (String location : list(values, "spring.config.import")) {
                String url = importedUrl(file, location);
                if (url != null) {
                    String importedName = StringUtils.stripFilenameExtension(url.substring(url.lastIndexOf('/') + 1));
                    for (Resource imported : configurationFiles(Set.of(directoryOf(url)), importedName)) {
                        if (url.endsWith("." + StringUtils.getFilenameExtension(imported.getFilename()))) {
                            found.addAll(withImports(imported, importedName, conditions, path));
                        }
                    }
                }
            }
        }
        return found;
    }

    /** Returns null if the location is no file, such as a configuration server. */
    private @Nullable String importedUrl(Resource importer, String location) {
        String path = environment.resolvePlaceholders(location).strip().replaceFirst("^optional:", "");
        try {
            if (path.startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)) {
                return new DefaultResourceLoader(classLoader())
                        .getResource(path)
                        .getURL()
                        .toString();
            }
            if (path.startsWith(ResourceUtils.FILE_URL_PREFIX) || path.startsWith("/")) {
                Path file = Path.of(path.replaceFirst("^file:", ""));
                return file.toAbsolutePath().normalize().toUri().toString();
            }
            return path.contains(":")
                    ? null
                    : StringUtils.cleanPath(
                            importer.createRelative(path).getURL().toString());
        } catch (IOException | IllegalArgumentException e) {
            log.debug("Cannot find {}, which {} imports", location, importer, e);
            return null;
        }
    }

    private static String directoryOf(String path) {
        return path.substring(0, path.lastIndexOf('/') + 1);
    }

    /** Returns the files of that name, also those with the suffix of a profile. */
    private List<Resource> configurationFiles(Set<String> directories, String name) {
        List<Resource> files = new ArrayList<>();
        for (String directory : directories) {
            try {
                files.addAll(filesIn(directory, name));
            } catch (IOException | IllegalArgumentException e) {
                log.debug("No configuration files in {}", directory, e);
            }
        }
        files.removeIf(file -> !String.valueOf(file.getFilename()).matches(Pattern.quote(name) + "(-.+)?\\.\\w+"));
        return files;
    }

    private List<Resource> filesIn(String directory, String prefix) throws IOException {
        if (!directory.startsWith(ResourceUtils.FILE_URL_PREFIX)) {
            return List.of(
                    new PathMatchingResourcePatternResolver(classLoader()).getResources(directory + prefix + "*"));
        }
        // Spring's resolver would walk the whole tree, and the working directory can be the root of the file system.
        File path = ResourceUtils.getFile(directory);
        return (path.getName().equals("*") ? children(path.getParentFile()) : Stream.of(path))
                .flatMap(ApplicationFiles::children)
                .filter(file -> file.getName().startsWith(prefix))
                .<Resource>map(FileSystemResource::new)
                .toList();
    }

    private static Stream<File> children(@Nullable File directory) {
        File[] files = directory == null ? null : directory.listFiles();
        return files == null ? Stream.empty() : Stream.of(files).sorted();
    }

    /** Returns the directories in which Spring Boot would find the file of a profile. */
    private Set<String> directories(String name) {
        Binder settings = Binder.get(environment);
        List<String> locations = new ArrayList<>(list(
                settings,
                "spring.config.location",
                "classpath:/",
                "classpath:/config/",
                "./",
                "./config/",
                "./config/*/"));
        locations.addAll(list(settings, "spring.config.additional-location"));
        Set<String> roots = classPathRoots(name);
        Set<String> directories = new LinkedHashSet<>();
        for (String location : String.join(";", locations).split(";", -1)) {
            String path = location.strip().replaceFirst("^optional:", "");
            String directory = directoryOf(path);
            if (path.startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)) {
                roots.forEach(root -> directories.add(root + directory.replaceFirst("^classpath:/?", "")));
            } else {
                directories.add("file:" + directory.replaceFirst("^file:", ""));
            }
        }
        return directories;
    }

    /** Returns the directories on the class path, and the archives that hold the main class or the main configuration file. */
    private Set<String> classPathRoots(String name) {
        Set<String> roots = new LinkedHashSet<>();
        Stream.ofNullable(rootOfMainClass()).forEach(roots::add);
        classLoader().resources("").filter(ResourceUtils::isFileURL).forEach(root -> roots.add(root.toString()));
        for (String extension : List.of(".properties", ".yml", ".yaml")) {
            Stream.ofNullable(classLoader().getResource(name + extension))
                    .map(URL::toString)
                    .forEach(file -> roots.add(directoryOf(file)));
        }
        return roots;
    }

    private List<PropertySource<?>> documents(Resource file) {
        String extension = StringUtils.getFilenameExtension(file.getFilename());
        for (PropertySourceLoader loader :
                SpringFactoriesLoader.loadFactories(PropertySourceLoader.class, classLoader())) {
            if (List.of(loader.getFileExtensions()).contains(String.valueOf(extension))) {
                try {
                    return loader.load(file.getDescription(), file);
                } catch (IOException | RuntimeException e) {
                    // Spring Boot reports the error when the profile is active.
                    log.debug("Cannot read {}", file, e);
                }
            }
        }
        return List.of();
    }

    /** Returns the URL of the directory or archive that holds the main class, or null if there is no such class. */
    private @Nullable String rootOfMainClass() {
        for (String name : beans.getBeanDefinitionNames()) {
            Class<?> type = beans.getBeanDefinition(name).isAbstract() ? null : beans.getType(name, false);
            if (type != null && AnnotatedElementUtils.hasAnnotation(type, SpringBootConfiguration.class)) {
                Class<?> main = ClassUtils.getUserClass(type);
                URL file = main.getResource(ClassUtils.getClassFileName(main));
                int depth = StringUtils.countOccurrencesOf(main.getName(), ".") + 1;
                return file == null ? null : file.toString().replaceFirst("(/[^/]*){" + depth + "}$", "/");
            }
        }
        return null;
    }

    private ClassLoader classLoader() {
        return Objects.requireNonNullElse(beans.getBeanClassLoader(), ApplicationFiles.class.getClassLoader());
    }

    private static List<String> list(Binder binder, String property, String... defaults) {
        return binder.bind(property, Bindable.listOf(String.class)).orElseGet(() -> List.of(defaults));
    }
}
