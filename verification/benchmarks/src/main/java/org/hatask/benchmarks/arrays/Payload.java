package org.hatask.benchmarks.arrays;

import java.util.Random;

/** The arrays that {@link ArraysBenchmark} sends. Their elements are random. */
enum Payload {
    BYTES("`byte[]` of 1 MB"),
    DOUBLES("`double[125000]`"),
    EMBEDDINGS("`float[1000][384]`"),
    PIXELS("`int[250000]`");

    private final String title;

    Payload(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    Object create() {
        Random random = new Random(1);
        return switch (this) {
            case BYTES -> {
                byte[] bytes = new byte[1_000_000];
                random.nextBytes(bytes);
                yield bytes;
            }
            case DOUBLES -> random.doubles(125_000).toArray();
            case EMBEDDINGS -> {
                float[][] rows = new float[1000][384];
                for (float[] row : rows) {
                    for (int i = 0; i < row.length; i++) {
                        row[i] = random.nextFloat();
                    }
                }
                yield rows;
            }
            case PIXELS -> random.ints(250_000).toArray();
        };
    }
}
