package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.MimeType;

/** A collection or a map keeps its entries and its lookups, or is refused. */
class ContainersTest {

    static class Recent extends LinkedHashMap<String, String> {
        int max;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
            return size() > max;
        }
    }

    static class Bounded extends ArrayList<String> {
        int max;

        @Override
        public boolean add(String element) {
            return size() < max && super.add(element);
        }
    }

    static class Prefixed extends HashMap<String, String> {
        @Override
        public String put(String key, String value) {
            return super.put("app." + key, value);
        }
    }

    static class Counting extends ArrayDeque<String> {
        int count;

        @Override
        public void addLast(String element) {
            count++;
            super.addLast(element);
        }
    }

    static class Quoting extends ArrayList<String> {
        @Override
        public Iterator<String> iterator() {
            return stream().map(each -> "'" + each + "'").iterator();
        }
    }

    /** Has the form of {@code JSONObject.NULL}. */
    static final class Null {
        private Null() {}
    }

    static class Token {
        static final Token NONE = new Token();
    }

    static class Contact {
        String email;
    }

    static final Object NULL = new Null();

    @Test
    void aSubclassKeepsItsEntriesWhateverItsMethodsDo() throws IOException {
        Recent recent = new Recent();
        recent.max = 2;
        recent.put("a", "1");
        recent.put("b", "2");
        Bounded bounded = new Bounded();
        bounded.max = 1;
        bounded.add("a");
        Prefixed prefixed = new Prefixed();
        prefixed.put("a", "1");
        Counting counting = new Counting();
        counting.add("a");

        assertThat(copy(recent)).isEqualTo(Map.of("a", "1", "b", "2"));
        assertThat(copy(bounded)).containsExactly("a");
        assertThat(copy(prefixed)).isEqualTo(Map.of("app.a", "1"));
        assertThat(copy(counting)).containsExactly("a");
        assertThat(copy(counting).count).isEqualTo(1);
    }

    @Test
    void aSubclassThatWouldArriveWithOtherEntriesIsNotWritten() {
        Recent shrunk = new Recent();
        shrunk.max = 1;
        shrunk.put("a", "1");
        shrunk.max = 0;
        Quoting quoting = new Quoting();
        quoting.add("a");

        for (Object value : List.of(shrunk, quoting)) {
            assertThatThrownBy(() -> values(Object.class).write(value))
                    .hasMessageContainingAll("drop or change entries", "JDK collection");
        }
    }

    @Test
    void aWrappedMapStillIgnoresTheCaseOfItsKeys() throws IOException {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("1", "first");
        headers.put("Content-Type", "text");

        assertThat(copy(Collections.unmodifiableMap(headers)).get("content-type"))
                .isEqualTo("text");
        assertThat(copy(Collections.synchronizedMap(headers)).get("content-type"))
                .isEqualTo("text");
        StateFormat.Values types = values(MimeType.class);
        MimeType type = (MimeType) types.read(types.write(MimeType.valueOf("text/plain;charset=UTF-8")), null)[0];
        assertThat(type.getParameter("CHARSET")).isEqualTo("UTF-8");
    }

    @Test
    void anOrdinaryWrappedMapStaysCaseSensitiveAndUnmodifiable() throws IOException {
        Map<String, Integer> both = copy(Collections.unmodifiableMap(new HashMap<>(Map.of("a", 1, "A", 2))));

        assertThat(both).isEqualTo(Map.of("a", 1, "A", 2)).isUnmodifiable();
        assertThat(copy(Collections.unmodifiableMap(new HashMap<>(Map.of("a", 1)))))
                .doesNotContainKey("A");
    }

    @Test
    void propertiesAreNotWrittenIfADefaultWouldBeLost() throws IOException {
        Properties defaults = new Properties();
        defaults.setProperty("a", "1");
        Properties properties = new Properties(defaults);

        assertThatThrownBy(() -> values(Object.class).write(properties))
                .hasMessageContainingAll("defaults", "stringPropertyNames()");
        properties.setProperty("a", "2");
        assertThat(copy(properties).getProperty("a")).isEqualTo("2");
    }

    @Test
    void aMarkerWithoutFieldsStaysTheConstant() throws IOException {
        assertThat(copy(Map.of("b", NULL)).get("b")).isSameAs(NULL);
        assertThat(copy(new Token())).isNotSameAs(Token.NONE);
    }

    @Test
    void theRemedyForAViewOfALibraryIsACopy() {
        Object view = new ConcurrentReferenceHashMap<String, String>().entrySet();

        assertThatThrownBy(() -> values(Object.class).write(view))
                .hasMessageContaining("JDK collection")
                .hasMessageNotContaining("@AutoConfigurationPackage");
    }

    @Test
    void theMessageForARenamedFieldHasTheOldNameUnlessThatCouldForgeALogLine() {
        StateFormat.Values contacts = values(Contact.class);

        assertThatThrownBy(() -> contacts.read("[{\"mail\":\"a\"}]".getBytes(UTF_8), null))
                .hasMessageContaining("email is missing, while the data has the field mail that");
        assertThatThrownBy(() -> contacts.read("[{\"x\\ny\":\"a\"}]".getBytes(UTF_8), null))
                .hasMessageContaining("email is missing, while the data has a field that");
    }

    @SuppressWarnings("unchecked")
    private static <T> T copy(T value) throws IOException {
        StateFormat.Values values = values(Object.class);
        return (T) values.read(values.write(value), null)[0];
    }

    private static StateFormat.Values values(Class<?> declared) {
        return new StateFormat(1024 * 1024, List.of()).values(Map.of("value", declared), ContainersTest.class);
    }
}
