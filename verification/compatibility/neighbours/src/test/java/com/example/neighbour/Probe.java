package com.example.neighbour;

/** Uses one feature of the application. The name of the bean and the result make a fact. */
interface Probe {

    Object run() throws Exception;
}
