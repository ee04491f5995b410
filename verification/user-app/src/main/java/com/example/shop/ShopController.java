package com.example.shop;

import java.time.Duration;
import org.hatask.HaTasks;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
class ShopController {

    private final Shop shop;
    private final HaTasks tasks;

    ShopController(Shop shop, HaTasks tasks) {
        this.shop = shop;
        this.tasks = tasks;
    }

    @PostMapping("/orders/{article}")
    String order(@PathVariable String article, @RequestParam int pieces) {
        return shop.order(new Order(article, pieces));
    }

    @PostMapping("/parcels/{article}")
    String pack(@PathVariable String article) {
        return shop.pack(article);
    }

    /** Submits a delivery and returns the task id. */
    @PostMapping("/deliveries/{article}")
    String deliver(@PathVariable String article, @RequestParam(defaultValue = "PT0S") Duration in) {
        return tasks.prepare("deliver", new Order(article, 1))
                .startAfter(in)
                .submit()
                .id();
    }

    @GetMapping("/deliveries/{id}")
    String delivered(@PathVariable String id) {
        return tasks.result(id, String.class).join();
    }

    @ExceptionHandler
    @ResponseStatus(HttpStatus.CONFLICT)
    String soldOut(SoldOutException e) {
        return e.getMessage();
    }
}
