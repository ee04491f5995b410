package org.hatask.classpaths;

import java.util.List;

/** The starter with which an application serves HTTP. */
enum WebStack {
    NONE,
    MVC,
    WEBFLUX,
    JERSEY;

    List<String> artifactIds(Generation generation) {
        return switch (this) {
            case NONE -> List.of();
            case MVC ->
                List.of(generation == Generation.BOOT3 ? "spring-boot-starter-web" : "spring-boot-starter-webmvc");
            case WEBFLUX -> List.of("spring-boot-starter-webflux");
            case JERSEY -> List.of("spring-boot-starter-jersey");
        };
    }
}
