package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Diagnosis.Account;
import org.springframework.util.StringUtils;

/** Reports the tasks and nodes that the {@link Diagnosis} finds failing, the blocked masters, and the attempts that ignore their stop. */
final class WorkCheck implements Check {

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        input.blockingTasks().forEach(task -> found.add(blockedMaster(task, input)));
        Set<String> blocking = found.stream().map(Finding::id).collect(Collectors.toSet());
        findings(input.diagnosis().accounts().stream().filter(Account::hasConcern)).stream()
                .filter(finding -> !blocking.contains(finding.id()))
                .forEach(found::add);
        input.work()
                .forEach((node, marks) -> marks.notStopping()
                        .forEach(task -> found.add(warning(
                                        Runbook.TASK_NOT_STOPPING,
                                        node,
                                        "still runs task " + task + ", although it was interrupted",
                                        null,
                                        "The node's log shows where the thread is. End its wait, or restart the node")
                                .about(Subject.ofTask(task, null)))));
        return found;
    }

    private static Finding blockedMaster(BlockingMasterTask task, StatusInput input) {
        return Finding.critical(
                        Runbook.TASK_FAILING,
                        task.node(),
                        "is " + input.masterWord() + ", and its task " + task.task() + " " + quote(task.how()),
                        null,
                        "Check the node's log, or take a thread dump with jcmd Thread.dump_to_file. Promote another node"
                                + " if the cause is on this node; set slowAfter if a long duration is normal")
                .about(Subject.ofTask(task.task(), null))
                .blocking(Set.of(task.category()));
    }

    /** Returns one finding for each task, and one for each node with all its tasks. */
    static List<Finding> findings(Stream<Account> accounts) {
        List<Finding> found = new ArrayList<>();
        Map<String, List<Account>> byNode = new TreeMap<>();
        accounts.forEach(account -> {
            String node = account.owner().node();
            if (node == null) {
                found.add(failingTask(account));
            } else {
                byNode.computeIfAbsent(node, any -> new ArrayList<>()).add(account);
            }
        });
        byNode.forEach((node, ofNode) -> found.add(failingNode(node, ofNode)));
        return found;
    }

    private static Finding failingTask(Account account) {
        String nodes = account.failedOn().isEmpty() ? "" : ", on " + quote(String.join(", ", account.failedOn()));
        return Finding.of(
                        severity(List.of(account)),
                        Runbook.TASK_FAILING,
                        null,
                        StringUtils.capitalize(quote(account.describe())) + nodes + age(List.of(account)),
                        null,
                        "Look up the exception in the logs or at the caller. If the calls hang, take a thread dump with"
                                + " jcmd Thread.dump_to_file. Check the latest release and the services that the task uses")
                .about(Subject.ofTask(account.owner().task(), null));
    }

    private static Finding failingNode(String node, List<Account> accounts) {
        String faults = quote(accounts.stream().map(Account::describe).collect(Collectors.joining("; ")));
        return Finding.of(
                severity(accounts),
                Runbook.NODE_SICK,
                node,
                "fails work that succeeds on other nodes: " + faults + age(accounts),
                null,
                "Check the node's log and fix the cause. The node returns by itself");
    }

    private static Severity severity(List<Account> accounts) {
        return accounts.stream().anyMatch(account -> account.state() == Diagnosis.State.FAILING)
                ? Severity.WARNING
                : Severity.INFO;
    }

    private static String age(List<Account> accounts) {
        return accounts.stream().allMatch(account -> account.state() == Diagnosis.State.DORMANT)
                ? ". The last failure was over an hour ago, and too few calls have succeeded since"
                : "";
    }
}
