package org.hatask.documented;

import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.JdbcFence;
import org.springframework.transaction.support.TransactionTemplate;

/** The base class of the compiled documentation samples. Provides the application types and fields that the samples refer to. */
@SuppressWarnings("unused")
public abstract class SampleContext {

    public record Contract(String id) {}

    public record Order(String article) {}

    public record Position(String account, double value) {}

    public record Quote(String share, double price) {}

    public record Receipt(String number) {}

    public record Report(LocalDate day) {}

    public record Settled(String trade) {}

    public record Trade(String id) {}

    public record Valuation(double value) {}

    public static class PriceFeed {}

    public static class Desk {
        public void report(LocalDate day) {}

        public void settleShard(int shard) {}

        public void value(Contract contract) {}

        public Trade book(Order order) {
            throw new UnsupportedOperationException();
        }
    }

    public static class Reports {
        public Report nightly(LocalDate day) {
            return new Report(day);
        }
    }

    public interface Alerts {
        void send(String file);
    }

    public interface Billing {
        void bill(long customer, LocalDate day);
    }

    public interface Cloud {
        void backUp(long machine);

        boolean hasBackup(long machine);

        void reboot(long machine);

        void delete(long machine);
    }

    public interface Machines {
        void backUp(long machine);

        void backUpLater(long machine);

        void delete(long machine);

        void deleteAt(long machine, Instant time);
    }

    public interface Invoices {
        boolean send(String number);
    }

    public interface Outbox {
        List<String> mails();
    }

    public interface Ledger {
        Trade book(Order order);
    }

    public interface Table<T> {
        void insert(T row);
    }

    public interface Mails {
        void confirm(Order order);

        void send(Receipt receipt);
    }

    public interface Payments {
        Receipt charge(Order order) throws IOException;

        Receipt charge(Order order, String idempotencyKey) throws IOException;

        void sendInvoice(Order order, String idempotencyKey) throws IOException;

        void refundIfCharged(String idempotencyKey) throws IOException;
    }

    public static class CardDeclinedException extends IOException {}

    // Minimal declarations for libraries that are not on the class path of these tests.

    public @interface KafkaListener {
        String[] topics();

        String groupId();

        String[] properties();
    }

    public interface JdbcTemplate {
        int update(String sql, Object... arguments);
    }

    public interface JmsTemplate {
        void convertAndSend(String destination, Object message);
    }

    public interface KafkaTemplate {
        CompletableFuture<?> send(String topic, String value);
    }

    protected JmsTemplate jms;
    protected KafkaTemplate kafka;
    protected String tenant;
    protected String id;
    protected TransactionTemplate transactions;
    protected Alerts alerts;
    protected Clock clock;
    protected Cloud cloud;
    protected Machines machines;
    protected long machine;
    protected Instant time;
    protected Desk desk;
    protected Desk self;
    protected JdbcTemplate jdbc;
    protected JdbcFence fence;
    protected Ledger ledger;
    protected Mails mails;
    protected Payments payments;
    protected Table<Order> orders;
    protected Table<Trade> trades;
    protected HaTasks tasks;
    protected HaSchedules schedules;
    protected LocalDate day;
    protected List<LocalDate> days;
    protected int pages;
    protected List<Integer> converted;

    protected void convert(int page) {
        converted.add(page);
    }
}
