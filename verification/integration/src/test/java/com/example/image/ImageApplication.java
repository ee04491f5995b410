package com.example.image;

import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.spi.JdbcFence;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Component;

/** An application with a durable task and a fence, which exits as soon as it has started. */
@SpringBootApplication
public class ImageApplication {

    public static void main(String[] args) {
        System.exit(SpringApplication.exit(SpringApplication.run(ImageApplication.class, args)));
    }

    @Component
    public static class Invoices {

        private final JdbcFence fence;

        public Invoices(JdbcFence fence) {
            this.fence = fence;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void send() {
            fence.pass();
        }
    }
}
