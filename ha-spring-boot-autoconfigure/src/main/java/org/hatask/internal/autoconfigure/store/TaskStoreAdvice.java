package org.hatask.internal.autoconfigure.store;

import javax.sql.DataSource;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;

/** Tells an application that has durable tasks, but no task store, how to get one. */
public final class TaskStoreAdvice {

    private TaskStoreAdvice() {}

    /** Prefers the database for both stores, because a task store alone would leave the election to the development ZooKeeper. */
    public static String of(HaProperties properties, Environment environment, ListableBeanFactory beans) {
        boolean hasChosenStore = properties.zookeeper().isExternal()
                || environment.containsProperty("ha.coordination.type")
                || properties.taskStore().type() != null;
        if (!hasChosenStore && beans.getBeanNamesForType(DataSource.class, true, false).length > 0) {
            return "Set ha.coordination.type=jdbc to store the tasks and elect the master in the application's database.";
        }
        if (ApplicationDataSource.isDisplacedByR2dbc(beans)) {
            return "Set " + (hasChosenStore ? "ha.task-store.type" : "ha.coordination.type") + "=jdbc. "
                    + ApplicationDataSource.R2DBC_REMEDY;
        }
        return "Add the dependency spring-boot-starter-jdbc and the driver of your database, and set"
                + " ha.task-store.type=jdbc. For a first try, the embedded database com.h2database:h2 needs no other setting.";
    }
}
