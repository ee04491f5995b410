package org.hatask.documented;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Stands for the cloud service in the guide for JobRunr, and records the requests that it gets. */
class RecordingCloud implements SampleContext.Cloud {

    final List<String> requests = new CopyOnWriteArrayList<>();

    @Override
    public void backUp(long machine) {
        requests.add("back up " + machine);
    }

    @Override
    public boolean hasBackup(long machine) {
        return requests.contains("back up " + machine);
    }

    @Override
    public void reboot(long machine) {
        requests.add("reboot " + machine);
    }

    @Override
    public void delete(long machine) {
        requests.add("delete " + machine);
    }
}
