package org.hatask.campaign.app;

import org.hatask.HaCluster;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lets the campaign query and control this node. The campaign connects directly, so network faults do not affect these requests. */
@RestController
class CampaignController {

    private final HaCluster cluster;
    private final Callers callers;

    CampaignController(HaCluster cluster, Callers callers) {
        this.cluster = cluster;
        this.callers = callers;
    }

    /** Returns the epoch if this node is master, otherwise 0. */
    @GetMapping("/campaign/held")
    long heldEpoch() {
        return cluster.isMaster() ? cluster.epoch().orElse(0) : 0;
    }

    /** Returns the number of calls in progress. */
    @GetMapping("/campaign/open")
    int callsInProgress() {
        return callers.callsInProgress();
    }

    @PostMapping("/campaign/quiet")
    void stopCalling() {
        callers.stop();
    }
}
