package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.hatask.internal.link.Handshake.FailedException;

/** The side that opened the connection, and has greeted with the request for it. */
final class DiallingEndpoint extends LinkEndpoint {

    private final Handshake.Dialler dialler;
    private final LinkFactory links;
    private final Consumer<String> failure;

    DiallingEndpoint(Handshake.Dialler dialler, LinkFactory links, Consumer<String> failure) {
        this.dialler = dialler;
        this.links = links;
        this.failure = failure;
    }

    /** Makes a link of a connection whose handshake is over, and makes it known. */
    interface LinkFactory {
        Link create(Handshake.Agreement agreement, Wire wire);
    }

    /** For the request to upgrade. */
    String greeting() {
        return dialler.greeting();
    }

    @Override
    void opened(Wire wire) {
        // The other side answers the greeting.
    }

    @Override
    Link handshake(Wire wire, ByteBuffer message) throws FailedException {
        Handshake.Dialler.Proven answer = dialler.answered(message);
        wire.send(ByteBuffer.wrap(answer.confirmation()), problem -> {});
        return links.create(answer.agreement(), wire);
    }

    @Override
    void failed(String reason) {
        failure.accept(reason);
    }
}
