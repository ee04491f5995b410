package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.junit.jupiter.api.Test;

class HostLookupTest {

    @Test
    void eachAddressOfANameComesFirstSometimes() {
        List<InetAddress> addresses = Stream.of("127.0.0.1", "127.0.0.2", "127.0.0.3")
                .map(InetAddress::ofLiteral)
                .toList();
        HostLookup lookup = new HostLookup(
                new CoordinationProblems("shop", System::nanoTime), _ -> addresses.toArray(InetAddress[]::new));

        List<List<InetAddress>> results = Stream.generate(() -> List.of(lookup.getAllByName("zookeeper")))
                .limit(200)
                .toList();

        assertThat(results).allSatisfy(result -> assertThat(result).containsExactlyInAnyOrderElementsOf(addresses));
        assertThat(results).extracting(List::getFirst).containsAll(addresses);
    }
}
