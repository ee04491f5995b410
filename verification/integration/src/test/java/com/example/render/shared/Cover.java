package com.example.render.shared;

import org.jspecify.annotations.Nullable;

/** The first release of the worker has this record without the subtitle. */
public record Cover(String title, @Nullable String subtitle) {}
