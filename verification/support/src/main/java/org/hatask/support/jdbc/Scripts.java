package org.hatask.support.jdbc;

import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Finds HA Task's scripts on the class path, so that no test names a version. */
public final class Scripts {

    private Scripts() {}

    /** Returns the scripts in a folder such as {@code postgresql}, in the order of their versions. */
    public static List<ClassPathResource> in(String folder) {
        return Stream.iterate(1, version -> version + 1)
                .map(version -> new ClassPathResource("org/hatask/jdbc/" + folder + "/V" + version + "__ha_task.sql"))
                .takeWhile(Resource::exists)
                .toList();
    }

    public static void run(String folder, DataSource database) {
        new ResourceDatabasePopulator(in(folder).toArray(Resource[]::new)).execute(database);
    }
}
