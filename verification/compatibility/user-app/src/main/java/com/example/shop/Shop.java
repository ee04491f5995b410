package com.example.shop;

import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.springframework.stereotype.Service;

@Service
public class Shop {

    private final HaCluster cluster;

    Shop(HaCluster cluster) {
        this.cluster = cluster;
    }

    @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3, noRetryFor = SoldOutException.class))
    public String order(Order order) {
        if (order.pieces() > 99) {
            throw new SoldOutException("no " + order.pieces() + " " + order.article() + " at " + here());
        }
        return order.pieces() + " " + order.article() + " by " + here();
    }

    @HaTask(role = Role.WORKER, retry = @Retry(maxAttempts = 3, noRetryFor = SoldOutException.class))
    public String pack(String article) {
        if (article.equals("air")) {
            throw new SoldOutException("no air at " + here());
        }
        return article + " by " + here();
    }

    private String here() {
        return cluster.self().id();
    }
}
