package org.hatask.internal.link;

import org.hatask.internal.execute.ArgumentCodec;

/** The settings and components that all links of this node share. */
record LinkContext(
        LinkSettings settings,
        ArgumentCodec codec,
        TaskReceiver receiver,
        ServedCalls served,
        Link.LinkListener listener) {}
