package com.example.shop;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
class ShopController {

    private final Shop shop;

    ShopController(Shop shop) {
        this.shop = shop;
    }

    @PostMapping("/orders/{article}")
    String order(@PathVariable String article, @RequestParam int pieces) {
        return shop.order(new Order(article, pieces));
    }

    @PostMapping("/parcels/{article}")
    String pack(@PathVariable String article) {
        return shop.pack(article);
    }

    @ExceptionHandler
    @ResponseStatus(HttpStatus.CONFLICT)
    String soldOut(SoldOutException e) {
        return e.getMessage();
    }
}
