package com.example.framework;

import org.springframework.http.ProblemDetail;

/** Classes of a library, outside the packages of the application that throws them. */
public final class Problems {

    private Problems() {}

    /** A class that a node must not create from the field of a library's exception. */
    public static class Model {
        String name = "Book";
    }

    @SuppressWarnings("serial")
    public static class Detail extends ProblemDetail {

        public final Detail cause;
        public final Model model = new Model();

        public Detail(String title, Detail cause) {
            super(400);
            setTitle(title);
            this.cause = cause;
        }
    }

    @SuppressWarnings("serial")
    public static class UnknownPropertyException extends RuntimeException {

        private final Model model = new Model();

        @Override
        public String getMessage() {
            return "Unknown property of " + model.name;
        }
    }
}
