package org.hatask.campaign.rig;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Extracts the health problems from one node's cluster report. */
final class ClusterReport {

    private static final ObjectMapper JSON = new ObjectMapper();

    private ClusterReport() {}

    /**
     * @param node the node that produced the report
     * @param masters receives the master and epoch named in the report
     */
    static List<String> healthProblems(String node, String report, List<String> expected, Set<String> masters) {
        JsonNode root;
        try {
            root = JSON.readTree(report);
        } catch (JsonProcessingException e) {
            return List.of(node + " returned a report that is not valid JSON");
        }
        List<String> problems = new ArrayList<>();
        JsonNode master = root.path("master");
        if (master.path("id").isTextual()) {
            masters.add(master.path("id").asText() + " of epoch "
                    + master.path("epoch").asLong());
        } else {
            problems.add(node + " reports no master");
        }
        List<String> up = new ArrayList<>();
        root.path("members").forEach(member -> {
            String id = member.path("id").asText();
            if (member.path("state").asText().equals("UP")) {
                up.add(id);
            }
            String health = member.path("health").path("status").asText();
            if (!health.equals("UP")) {
                problems.add(node + " reports " + id + " as " + health + ": "
                        + member.path("health").path("reason").asText());
            }
        });
        if (!up.containsAll(expected)) {
            problems.add(node + " reports only these members as UP: " + up);
        }
        return problems;
    }
}
