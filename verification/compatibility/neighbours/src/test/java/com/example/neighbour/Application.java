package com.example.neighbour;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ApplicationContext;

/**
 * Prints facts about itself, and then runs until it is killed. Each part of the application applies only if its library is present, and
 * the parts that use tasks or service names also need a profile.
 */
@SpringBootApplication(proxyBeanMethods = false)
public class Application {

    public static final String FACT = "Fact: ";
    public static final String FINISHED = "All facts are printed.";

    public static void main(String[] arguments) {
        ApplicationContext context = SpringApplication.run(Application.class, arguments);
        for (String name : ImportCandidates.load(AutoConfiguration.class, null)) {
            if (context.containsBean(name)) {
                System.out.println(FACT + "auto-configuration " + name);
            }
        }
        context.getBeansOfType(Probe.class)
                .forEach((name, probe) -> System.out.println(FACT + name + ": " + run(probe)));
        System.out.println(FINISHED);
    }

    private static Object run(Probe probe) {
        try {
            return probe.run();
        } catch (Exception e) {
            return e;
        }
    }
}
