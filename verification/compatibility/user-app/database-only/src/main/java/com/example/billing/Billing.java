package com.example.billing;

import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Role;
import org.springframework.stereotype.Service;

@Service
public class Billing {

    @HaTask(role = Role.MASTER)
    public String quote(String item) {
        return "quote for " + item;
    }

    @HaTask(delivery = Delivery.DURABLE)
    public CompletableFuture<String> invoice(String item) {
        return CompletableFuture.completedFuture("invoice for " + item);
    }
}
