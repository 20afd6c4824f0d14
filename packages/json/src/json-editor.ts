import type { ByteSink } from "@mqb/core/plugin";
import { CLOSE_OBJECT, COMMA, OPEN_OBJECT, SPACE } from "./ascii.ts";
import { withScratchBuffer } from "./scratch.ts";
import { encodeKey } from "./compact.ts";
import { FieldKind } from "./fields.ts";
import { JsonIndex } from "./json-index.ts";
import { NO_NODE, RECORD_SIZE, ROOT_NODE } from "./json-records.ts";
import type { ParseOptions } from "./json-scanner.ts";
import type { JsonPath } from "./path.ts";

/** An edit of one field: its new value as JSON, or `undefined` to remove it. */
export interface FieldEdit {
  readonly path: JsonPath;
  readonly value: Uint8Array | undefined;
}

/** What happens to a value. An edit without either part only marks that one of its descendants has an edit. */
interface Edit {
  /** The new value, or null to remove it. */
  value: Uint8Array | null | undefined;
  /** The members that it does not have yet. */
  added: Edit[] | undefined;
  /** An index of `added`, once it is long. For a few members, creating it costs more than searching them. */
  addedByKey: Map<string, Edit> | undefined;
  /** Its key, if it is among the added members of its parent. */
  key: string;
  /** The node of a member that is written among the added ones instead of in its place. */
  moved: number;
}

const NO_BYTES = Buffer.alloc(0);
const NULL = Buffer.from("null");
const MAX_SEARCHED_MEMBERS = 16;
const MAX_CACHED_KEYS = 1024;

/**
 * Sets and removes fields of one document, and leaves all other bytes unchanged. It collects the edits, and `write` applies them
 * in one pass; until then, `index` shows the document without them. Reuse one editor for all documents.
 * - A missing field is appended to its object. Missing or non-object parents become objects.
 * - For a duplicate key, the last occurrence is set, and all occurrences are removed.
 * - An out-of-range index is ignored, and a removed array item becomes null.
 * - The last edit of a field wins, and edits inside a replaced value are ignored.
 *
 * @example
 * editor.locate(payload);
 * editor.set(["user", "id"], Buffer.from("7"));
 * editor.write(out);
 */
export class JsonEditor {
  readonly index: JsonIndex = new JsonIndex();
  /** Indexed by the number of a node's record. */
  private readonly edits: (Edit | undefined)[] = [];
  private readonly editedNodes: number[] = [];
  private readonly keys = new Map<string, Buffer>();
  private bytes: Uint8Array = NO_BYTES;
  private start = 0;
  private end = 0;
  /** After `extend`: the offset at which the new members go. Otherwise -1. */
  private insertion = -1;
  /** While writing: all bytes before this offset are written or omitted. */
  private copied = 0;

  /** Selects a document without edits, as `JsonIndex.read` does. */
  read(bytes: Uint8Array, start = 0, end: number = bytes.length, options?: ParseOptions): void {
    this.reset(bytes, start, end);
    this.index.read(bytes, start, end, options);
  }

  /** Selects a document without edits, as `JsonIndex.locate` does. */
  locate(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    this.reset(bytes, start, end);
    this.index.locate(bytes, start, end);
  }

  /**
   * Selects an object that is known to be valid, and to have none of the top-level keys that will be set. It is not scanned, so
   * `set` is the only possible edit, and `index` does not show it.
   * @param atBrace The new members go directly before the closing brace, instead of directly after the last member.
   */
  extend(bytes: Uint8Array, start: number, end: number, atBrace = false): void {
    this.reset(bytes, start, end);
    const brace = trimmedEnd(bytes, end) - 1;
    this.insertion = atBrace ? brace : trimmedEnd(bytes, brace);
  }

  /** Forgets the document and its edits, so that their memory can be collected. */
  clear(): void {
    this.reset(NO_BYTES, 0, 0);
    this.index.clear();
  }

  get hasEdits(): boolean {
    return this.editedNodes.length > 0;
  }

  /**
   * Sets a field.
   * @param value JSON, which must not change before `write`, or `undefined` to remove the field.
   */
  set(path: JsonPath, value: Uint8Array | undefined): void {
    let node = ROOT_NODE;
    let depth = 0;
    for (; depth < path.length && this.insertion < 0; depth++) {
      const child = this.index.child(node, path[depth]!);
      if (child === NO_NODE) break;
      node = child;
    }

    let edit = this.editOf(node);
    for (; depth < path.length; depth++) {
      const step = path[depth]!;
      if (typeof step === "number") return;
      edit = findAdded(edit, step) ?? add(edit, step, createEdit());
    }
    edit.value = value ?? null;
  }

  /** Like `set`, for a node of `index`. */
  replace(node: number, value: Uint8Array | undefined): void {
    this.editOf(node).value = value ?? null;
  }

  /** Makes a member that exists or was set the last one so far of an object of `index`, and removes its duplicates. */
  moveToEnd(object: number, key: string): void {
    const parent = this.editOf(object);
    const member = this.index.member(object, key);
    const earlier = findAdded(parent, key);
    const edit = member === NO_NODE ? earlier : this.editOf(member);
    if (!edit) return;

    if (earlier) parent.added!.splice(parent.added!.indexOf(earlier), 1);
    edit.moved = member;
    add(parent, key, edit);
  }

  /** Appends the edited document. */
  write(out: ByteSink): void {
    this.copied = this.start;
    const edit = this.editAt(ROOT_NODE);
    if (edit && this.insertion < 0) this.writeValue(ROOT_NODE, edit, out);
    else if (edit?.added) {
      this.copyTo(this.insertion, out);
      this.writeAdded(edit.added, this.bytes[trimmedEnd(this.bytes, this.insertion) - 1] === OPEN_OBJECT, out);
    }
    this.copyTo(this.end, out);
  }

  /** Returns the edited document in a new buffer. */
  toBuffer(): Buffer {
    return withScratchBuffer((out) => this.write(out));
  }

  private reset(bytes: Uint8Array, start: number, end: number): void {
    const { edits, editedNodes } = this;
    while (editedNodes.length > 0) edits[editedNodes.pop()! / RECORD_SIZE] = undefined;
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.insertion = -1;
  }

  private editAt(node: number): Edit | undefined {
    const record = node / RECORD_SIZE;
    return record < this.edits.length ? this.edits[record] : undefined;
  }

  /** Returns a node's edit, after creating it and those of its ancestors if necessary. */
  private editOf(node: number): Edit {
    const existing = this.editAt(node);
    if (existing) return existing;

    if (node !== ROOT_NODE) this.editOf(this.index.parent(node));
    this.editedNodes.push(node);
    return (this.edits[node / RECORD_SIZE] = createEdit());
  }

  private writeValue(node: number, edit: Edit, out: ByteSink): void {
    const { index } = this;
    if (edit.value === undefined && index.kind(node) === FieldKind.object) this.writeObject(node, edit, out);
    else if (edit.value !== null && !hasValue(edit)) this.writeItems(node, out);
    else {
      this.copyTo(index.start(node), out);
      this.copied = index.end(node);
      // Only an item or the root gets here when it is removed. Null preserves the positions of the other items.
      if (edit.value !== null) this.writeNew(edit, out);
      else if (node !== ROOT_NODE) out.constant(NULL);
    }
  }

  private writeItems(array: number, out: ByteSink): void {
    const { index } = this;
    for (let item = index.first(array); item !== NO_NODE; item = index.next(item)) {
      const itemEdit = this.editAt(item);
      if (itemEdit) this.writeValue(item, itemEdit, out);
    }
  }

  private writeObject(object: number, { added }: Edit, out: ByteSink): void {
    const { index } = this;
    const first = index.first(object);
    const hasDuplicates = index.hasDuplicates(object);
    let isEmpty = true;
    let previousEnd = index.start(object) + 1;

    for (let member = first; member !== NO_NODE; member = index.next(member)) {
      const edit = this.editAt(member);
      const lastEdit = hasDuplicates ? this.editAt(index.member(object, index.key(member))) : edit;
      if (lastEdit && (lastEdit.value === null || lastEdit.moved !== NO_NODE)) {
        this.copyTo(previousEnd, out);
        this.copied = index.end(member);
      } else {
        // The first member that remains loses its comma.
        if (isEmpty && member !== first) this.copied = index.keyStart(member);
        isEmpty = false;
        if (edit) this.writeValue(member, edit, out);
      }
      previousEnd = index.end(member);
    }

    if (!added) return;
    this.copyTo(previousEnd, out);
    this.writeAdded(added, isEmpty, out);
  }

  private writeAdded(added: readonly Edit[], isFirst: boolean, out: ByteSink): void {
    for (const edit of added) {
      const isMoved = edit.moved !== NO_NODE;
      if (isMoved ? edit.value === null : !hasValue(edit)) continue;
      if (!isFirst) out.byte(COMMA);
      isFirst = false;
      out.put(this.encodedKey(edit.key));
      if (isMoved) this.writeMoved(edit, out);
      else this.writeNew(edit, out);
    }
  }

  private writeMoved(edit: Edit, out: ByteSink): void {
    const { index, copied } = this;
    this.copied = index.start(edit.moved);
    this.writeValue(edit.moved, edit, out);
    this.copyTo(index.end(edit.moved), out);
    this.copied = copied;
  }

  private writeNew({ value, added }: Edit, out: ByteSink): void {
    if (value) out.put(value);
    else {
      out.byte(OPEN_OBJECT);
      this.writeAdded(added!, true, out);
      out.byte(CLOSE_OBJECT);
    }
  }

  private encodedKey(key: string): Buffer {
    const cached = this.keys.get(key);
    if (cached) return cached;

    const encoded = encodeKey(key);
    if (this.keys.size < MAX_CACHED_KEYS) this.keys.set(key, encoded);
    return encoded;
  }

  private copyTo(at: number, out: ByteSink): void {
    if (at > this.copied) out.copy(this.bytes, this.copied, at);
    this.copied = at;
  }
}

/** Returns the offset after the last byte before `end` that is not whitespace. */
function trimmedEnd(json: Uint8Array, end: number): number {
  while (json[end - 1]! <= SPACE) end--;
  return end;
}

function createEdit(): Edit {
  return { value: undefined, added: undefined, addedByKey: undefined, key: "", moved: NO_NODE };
}

function findAdded({ added, addedByKey }: Edit, key: string): Edit | undefined {
  return addedByKey ? addedByKey.get(key) : added?.find((edit) => edit.key === key);
}

/** Appends a member to the added ones of `parent`, and returns it. */
function add(parent: Edit, key: string, member: Edit): Edit {
  member.key = key;
  if (parent.added) parent.added.push(member);
  else parent.added = [member];

  if (parent.addedByKey) parent.addedByKey.set(key, member);
  else if (parent.added.length > MAX_SEARCHED_MEMBERS)
    parent.addedByKey = new Map(parent.added.map((edit) => [edit.key, edit]));
  return member;
}

/** Whether an edit makes a value by itself. One that only removes fields does not. */
function hasValue({ value, added }: Edit): boolean {
  return value === undefined ? (added?.some(hasValue) ?? false) : value !== null;
}

const splicer = new JsonEditor();

/**
 * Returns a copy of `bytes[start, end)` with the edits of a `JsonEditor`.
 * @throws A `permanent` error if the bytes are not JSON.
 */
export function spliceFields(bytes: Uint8Array, start: number, end: number, edits: readonly FieldEdit[]): Buffer {
  try {
    splicer.locate(bytes, start, end);
    for (const { path, value } of edits) splicer.set(path, value);
    return splicer.toBuffer();
  } finally {
    splicer.clear();
  }
}
