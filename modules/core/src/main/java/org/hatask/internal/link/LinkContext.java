package org.hatask.internal.link;

import org.hatask.internal.attempt.TaskCodec;

/** The settings and components that all links of this node share. */
record LinkContext(
        LinkSettings settings,
        TaskCodec codec,
        TaskReceiver receiver,
        ServedCalls served,
        Link.LinkListener listener) {}
