package org.hatask.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.internal.node.Machine.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.mock.env.MockEnvironment;

class MachineTest {

    @ParameterizedTest
    @EnumSource
    void equalContainersOnTwoHostsHaveDifferentNamesAndSockets(Kind kind) {
        Machine first = new Machine("order-store", "image", "0242ac110002", "boot-1 net:[1]", kind);
        Machine second = new Machine("order-store", "image", "0242ac110002", "boot-2 net:[1]", kind);

        assertThat(first.name()).startsWith("order-store-").isNotEqualTo(second.name());
        assertThat(first.socket("", 8080)).isNotEqualTo(second.socket("", 8080));
    }

    @Test
    void aServerKeepsItsNameAfterARebootAndItsCloneHasAnother() {
        String name = new Machine("app", "m", "525400aabb01", "boot-1", Kind.SERVER).name();

        assertThat(new Machine("app", "m", "525400aabb01", "boot-2", Kind.SERVER).name())
                .isEqualTo(name);
        assertThat(new Machine("app", "m", "525400aabb02", "boot-1", Kind.SERVER).name())
                .isNotEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource({"3f2a9c1b7d4e,CONTAINER", "shop-7d9f8b6c5-x2k4q,POD", "shop-0,POD"})
    void aGeneratedHostNameIsTheName(String hostName, Kind kind) {
        assertThat(new Machine(hostName, "", "0242ac110002", "boot", kind).name())
                .isEqualTo(hostName);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1,SERVER,true",
        "172.17.0.2,CONTAINER,false",
        "10.244.1.7,POD,false",
        "fd00::7,POD,false",
        "desk-0.desk-nodes,POD,true"
    })
    void onlyAHostThatNoOtherMachineGetsIdentifiesAMachine(String host, Kind kind, boolean identifies) {
        assertThat(new Machine("app", "", "", "boot", kind).isIdentifiedBy(host))
                .isEqualTo(identifies);
    }

    @Test
    void thisMachineIsDetectedAlikeEachTime() {
        assertThat(Machine.detect(new MockEnvironment())).isEqualTo(Machine.detect(new MockEnvironment()));
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.1.1,SERVER,LOOPBACK",
        "localhost,SERVER,LOOPBACK",
        "[::1],POD,LOOPBACK",
        "0:0:0:0:0:0:0:1,POD,LOOPBACK",
        "0.0.0.0,SERVER,WILDCARD",
        "::,SERVER,WILDCARD",
        "169.254.8.130,SERVER,LINK_LOCAL",
        "fe80::1,POD,LINK_LOCAL",
        "172.17.0.2,SERVER,CONTAINER_BRIDGE",
        "172.19.0.3,CONTAINER,CONTAINER_BRIDGE",
        "172.19.0.3,SERVER,ROUTABLE",
        "172.17.0.2,POD,ROUTABLE",
        "172.31.4.5,CONTAINER,ROUTABLE",
        "app1.example.com,SERVER,ROUTABLE"
    })
    void aHostIsClassified(String host, Kind kind, HostScope scope) {
        assertThat(HostScope.of(host, kind)).isEqualTo(scope);
    }
}
