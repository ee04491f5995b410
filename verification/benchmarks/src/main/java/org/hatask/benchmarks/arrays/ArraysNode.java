package org.hatask.benchmarks.arrays;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.calls.WebApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.MediaType;
import org.springframework.util.SerializationUtils;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * A child process of {@link ArraysBenchmark}. An input line has a {@link Payload}, a number of round trips, and either {@link #TASK} or
 * the HTTP port of the other node. A failed call or a changed array ends the process.
 */
public final class ArraysNode {

    static final String TASK = "task";

    private ArraysNode() {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Tasks.class, EchoController.class})
    static class Application {}

    static class Tasks {

        @HaTask(role = Role.MASTER)
        public byte[] bytes(byte[] array) {
            return array;
        }

        @HaTask(role = Role.MASTER)
        public double[] doubles(double[] array) {
            return array;
        }

        @HaTask(role = Role.MASTER)
        public float[][] embeddings(float[][] array) {
            return array;
        }

        @HaTask(role = Role.MASTER)
        public int[] pixels(int[] array) {
            return array;
        }
    }

    @RestController
    static class EchoController {

        @PostMapping(path = "/echo", produces = MediaType.APPLICATION_OCTET_STREAM_VALUE)
        byte[] echo(InputStream body) throws IOException, ClassNotFoundException {
            return SerializationUtils.serialize(deserialize(body));
        }
    }

    /** Responds to each input line, and exits at the end of the input. */
    public static void serve(int port, String zooKeeper) throws IOException, ClassNotFoundException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (ConfigurableApplicationContext context =
                WebApplication.start(Application.class, port, List.of("ha.zookeeper.connect-string=" + zooKeeper))) {
            Tasks tasks = context.getBean(Tasks.class);
            Map<Payload, Object> arrays = new EnumMap<>(Payload.class);
            ContenderProcess.respond("ready");
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ");
                Payload payload = Payload.valueOf(words[0]);
                Object sent = arrays.computeIfAbsent(payload, Payload::create);
                Object array = sent;
                for (int i = Integer.parseInt(words[1]); i > 0; i--) {
                    array = words[2].equals(TASK) ? call(tasks, payload, array) : post(words[2], array);
                }
                if (!Objects.deepEquals(array, sent)) {
                    throw new IllegalStateException("The array " + payload + " has changed.");
                }
                ContenderProcess.respond("done");
            }
        }
    }

    private static Object call(Tasks tasks, Payload payload, Object array) {
        return switch (payload) {
            case BYTES -> tasks.bytes((byte[]) array);
            case DOUBLES -> tasks.doubles((double[]) array);
            case EMBEDDINGS -> tasks.embeddings((float[][]) array);
            case PIXELS -> tasks.pixels((int[]) array);
        };
    }

    private static Object post(String port, Object array) throws IOException, ClassNotFoundException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + "/echo").toURL().openConnection();
        connection.setRequestProperty("Content-Type", MediaType.APPLICATION_OCTET_STREAM_VALUE);
        connection.setDoOutput(true);
        connection.getOutputStream().write(SerializationUtils.serialize(array));
        return deserialize(connection.getInputStream());
    }

    private static Object deserialize(InputStream bytes) throws IOException, ClassNotFoundException {
        try (ObjectInputStream in = new ObjectInputStream(bytes)) {
            // Arrays of primitives pass this filter, and no class does.
            in.setObjectInputFilter(ObjectInputFilter.Config.createFilter("!*"));
            return in.readObject();
        }
    }
}
