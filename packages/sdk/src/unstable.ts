/**
 * Zero-copy optimizations: slab batches and buffer recycling. They are not covered by semantic versioning, and no plugin
 * needs them to be correct. See `@mqb/core/unstable`, which this module includes.
 * @module
 */

export * from "@mqb/core/unstable";
