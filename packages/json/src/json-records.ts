/** The layout of the table that `JsonScanner` fills. This file imports nothing, so that the bundler inlines its constants. */

/** In place of a node that does not exist. */
export const NO_NODE = -1;
/** The node of the whole document. */
export const ROOT_NODE = 0;

// The slots of a node's record. A node is the offset of its record in the table.
export const FLAGS = 0;
export const START = 1;
export const END = 2;
export const KEY_START = 3;
export const KEY_END = 4;
export const KEY_HASH = 5;
export const PARENT = 6;
export const FIRST = 7;
export const NEXT = 8;
export const RECORD_SIZE = 9;

/** The factor of the hash in `KEY_HASH`. */
export const FNV_PRIME = 16777619;

// The low bits of the flags are a `FieldKind`.
export const KIND_MASK = 7;
/** `writeJson` might write the value differently: it has whitespace, a duplicate key or an optional escape. */
export const IRREGULAR = 8;
export const HAS_DUPLICATES = 16;
/** A string has an escape or a byte that is not ASCII. */
export const ENCODED = 32;
export const KEY_ENCODED = 64;
/** The members or items are not recorded yet. */
export const SKIPPED = 128;
