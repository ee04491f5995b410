package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;

class ClientAddressTest {

    @Test
    void everyIpv4AddressIsAClient() throws UnknownHostException {
        assertThat(of("192.0.2.7").group())
                .isEqualTo(of("::ffff:192.0.2.7").group())
                .isNotEqualTo(of("192.0.2.8").group());
    }

    @Test
    void anIpv6NetworkIsOneClient() throws UnknownHostException {
        ClientAddress one = of("2001:db8:1:2:aaaa:bbbb:cccc:dddd");

        assertThat(one.text()).isEqualTo("2001:db8:1:2:aaaa:bbbb:cccc:dddd");
        assertThat(one.group()).isEqualTo(of("[2001:db8:1:2::1]").group());
        assertThat(one.group()).isNotEqualTo(of("2001:db8:1:3::1").group());
    }

    private static ClientAddress of(String literal) throws UnknownHostException {
        return ClientAddress.of(InetAddress.getByName(literal));
    }
}
