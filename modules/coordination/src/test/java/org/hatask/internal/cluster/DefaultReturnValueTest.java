package org.hatask.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DefaultReturnValueTest {

    @Test
    void returnsTheDefaultValueOfEachType() {
        assertThat(DefaultReturnValue.of(boolean.class)).isEqualTo(false);
        assertThat(DefaultReturnValue.of(char.class)).isEqualTo('\0');
        assertThat(DefaultReturnValue.of(byte.class)).isEqualTo((byte) 0);
        assertThat(DefaultReturnValue.of(short.class)).isEqualTo((short) 0);
        assertThat(DefaultReturnValue.of(int.class)).isEqualTo(0);
        assertThat(DefaultReturnValue.of(long.class)).isEqualTo(0L);
        assertThat(DefaultReturnValue.of(float.class)).isEqualTo(0f);
        assertThat(DefaultReturnValue.of(double.class)).isEqualTo(0d);
        assertThat(DefaultReturnValue.of(void.class)).isNull();
        assertThat(DefaultReturnValue.of(Integer.class)).isNull();
        assertThat(DefaultReturnValue.of(int[].class)).isNull();
    }
}
