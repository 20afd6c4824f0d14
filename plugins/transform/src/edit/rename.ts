/** Implements `wrap` and `rename` of `edit`. */
import { isUtf8 } from "node:buffer";
import {
  CLOSE_OBJECT,
  COMMA,
  encodeKey,
  FieldKind,
  JsonIndex,
  NO_NODE,
  OPEN_OBJECT,
  ROOT_NODE,
  writeCompact,
  writeKey,
  writeString,
} from "@mqb/json";
import { asBuffer, type MessageBatch, type StageResult } from "@mqb/sdk";
import { BatchEditor, type ByteSink } from "@mqb/sdk/unstable";
import { invalidConfig, rejected } from "../errors.ts";
import { readDocument } from "./document.ts";
import type { EditSettings } from "./options.ts";

export function renamedField({ rename }: EditSettings, name: string): string {
  return Object.hasOwn(rename, name) ? rename[name]! : name;
}

/** Rewrites a whole batch before the other options, because their templates and formulas read the new names from a batch. */
export class Renamer {
  private readonly newKeys: ReadonlyMap<string, Buffer>;
  /** The renames to a name that no other rename frees. */
  private readonly mayCollide: readonly (readonly [from: string, to: string])[];
  private readonly wrapKey: Buffer | undefined;
  private readonly index = new JsonIndex();
  private readonly editor = new BatchEditor();
  private received: MessageBatch | undefined;
  private result: StageResult | undefined;
  private readonly errors = new Map<number, unknown>();

  constructor(settings: EditSettings) {
    const renames = Object.entries(settings.rename);
    if (new Set(renames.map(([, to]) => to)).size < renames.length)
      throw invalidConfig("edit", "rename gives two fields the same name");

    this.newKeys = new Map(renames.map(([from, to]) => [from, encodeKey(to)]));
    this.mayCollide = renames.filter(([, to]) => !this.newKeys.has(to));
    this.wrapKey = settings.wrap == null ? undefined : encodeKey(renamedField(settings, settings.wrap));
  }

  /**
   * Returns the rewritten batch, which has the same indices and is valid until another batch is passed.
   * @throws The error that rejects the message at `index`.
   */
  apply(received: MessageBatch, index: number): MessageBatch {
    if (!this.wrapKey && this.newKeys.size === 0) return received;

    if (received !== this.received) this.rewrite(received);
    if (this.errors.has(index)) throw this.errors.get(index);
    return this.result!.batch;
  }

  private rewrite(received: MessageBatch): void {
    this.result?.unsafeRelease?.();
    this.errors.clear();
    this.received = received;
    this.result = this.editor.run(received, (index, bytes, start, end, out) => {
      try {
        if (this.wrapKey) wrap(asBuffer(bytes).subarray(start, end), this.wrapKey, out);
        else if (end > start) this.rename(bytes, start, end, out);
      } catch (error) {
        this.errors.set(index, error);
      }
    });
  }

  private rename(bytes: Uint8Array, start: number, end: number, out: ByteSink): void {
    const { index } = this;
    readDocument(index, bytes, start, end);
    if (index.kind(ROOT_NODE) !== FieldKind.object) throw rejected("edit", "rename requires a JSON object");
    for (const [from, to] of this.mayCollide) {
      if (index.member(ROOT_NODE, to) !== NO_NODE && index.member(ROOT_NODE, from) !== NO_NODE)
        throw rejected("edit", `cannot rename "${from}": the field "${to}" exists; rename that one too`);
    }

    if (index.isCompact(ROOT_NODE)) this.replaceKeys(out);
    else this.writeCompacted(out);
  }

  /** Copies what is between the renamed keys, in as few pieces as possible. */
  private replaceKeys(out: ByteSink): void {
    const { index } = this;
    let copied = index.start(ROOT_NODE);
    for (let member = index.first(ROOT_NODE); member !== NO_NODE; member = index.next(member)) {
      const newKey = this.newKeys.get(index.key(member));
      if (!newKey) continue;

      out.copy(index.bytes, copied, index.keyStart(member));
      out.constant(newKey);
      copied = index.start(member);
    }
    out.copy(index.bytes, copied, index.end(ROOT_NODE));
  }

  private writeCompacted(out: ByteSink): void {
    const { index } = this;
    const first = index.first(ROOT_NODE);
    out.byte(OPEN_OBJECT);
    for (let member = first; member !== NO_NODE; member = index.next(member)) {
      if (member !== first) out.byte(COMMA);
      const newKey = this.newKeys.get(index.key(member));
      if (newKey) out.put(newKey);
      else writeKey(index, member, out);
      writeCompact(index, member, out);
    }
    out.byte(CLOSE_OBJECT);
  }
}

function wrap(payload: Buffer, key: Buffer, out: ByteSink): void {
  if (!isUtf8(payload)) throw rejected("edit", "cannot wrap a payload that is not UTF-8");

  out.byte(OPEN_OBJECT);
  out.put(key);
  writeString(payload.toString(), out);
  out.byte(CLOSE_OBJECT);
}
