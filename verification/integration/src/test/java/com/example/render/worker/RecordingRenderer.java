package com.example.render.worker;

import com.example.render.shared.Cover;
import com.example.render.shared.Renderer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.JdbcFence;
import org.hatask.TaskContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;

/** Writes a row into the table {@code effect} for each run of a method. */
class RecordingRenderer implements Renderer {

    private final JdbcTemplate jdbc;
    private final HaCluster cluster;
    private final JdbcFence fence;

    RecordingRenderer(JdbcTemplate jdbc, HaCluster cluster, JdbcFence fence) {
        this.jdbc = jdbc;
        this.cluster = cluster;
        this.fence = fence;
    }

    @Override
    @Transactional
    public void pdf(Object document) {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        record(user == null ? document : document + " for " + user.getName() + " of " + TENANT.get());
    }

    @Override
    @Transactional
    public CompletableFuture<Integer> pages(String text) {
        fence.pass();
        return CompletableFuture.completedFuture(text.length());
    }

    @Override
    @Transactional
    public void append(String book, String chapter) {
        record(chapter);
    }

    @Override
    public void video(int number) {
        hang();
    }

    @Override
    public void print() {
        hang();
    }

    @Override
    public String preview() {
        if (TaskContext.current().attempt() == 1) {
            hang();
        }
        return cluster.self().id();
    }

    @Override
    public void evict() {
        record(cluster.self().id());
    }

    @Override
    @Transactional
    public void cover(Cover cover) {
        record(cover);
    }

    @HaTask(name = "render.failed", delivery = Delivery.DURABLE)
    @Transactional
    public void failed(FailedTask failed) {
        record(failed.task() + " " + failed.reason());
    }

    @Scheduled(fixedRateString = "365d", initialDelayString = "365d")
    @HaTask(name = "render.clean")
    public void clean() {}

    private void hang() {
        record(cluster.self().id());
        new Semaphore(0).acquireUninterruptibly();
    }

    private void record(Object text) {
        jdbc.update(
                "INSERT INTO effect (task, text) VALUES (?, ?)",
                TaskContext.current().task(),
                text.toString());
    }
}
