package org.hatask.benchmarks.calls;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** The process groups of the contenders that are measured in the same run. */
final class Teams implements Iterable<Team>, AutoCloseable {

    private final List<Team> teams = new ArrayList<>();

    Team start(Contenders contender, List<String> javaOptions) throws Exception {
        Team team = new Team(contender, javaOptions);
        teams.add(team);
        team.start();
        return team;
    }

    @Override
    public Iterator<Team> iterator() {
        return teams.iterator();
    }

    @Override
    public void close() throws Exception {
        for (Team team : teams) {
            team.close();
        }
    }
}
