/** Applies the options of `edit` to the payloads of a batch, in their documented order. */
import { formatPath, JsonEditor, type JsonObject } from "@mqb/json";
import {
  batchOf,
  type Message,
  type MessageBatch,
  type MessagePart,
  SOURCE_PREFIX,
  sessionKey,
  Template,
  templateParts,
} from "@mqb/sdk";
import { type ByteSink, compilePattern, payloadPart, wildcardSource } from "@mqb/sdk/unstable";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { fieldsOf } from "../omitted.ts";
import { fieldChanges } from "./describe.ts";
import { readDocument } from "./document.ts";
import { applyEpoch, type Epoch } from "./epoch.ts";
import { overlaps, type Pattern, parsePattern } from "./field-patterns.ts";
import { FieldHider, type HiddenValue } from "./hide-fields.ts";
import { Selector } from "./keep.ts";
import { isWritten } from "./key-fields.ts";
import type { EditSettings } from "./options.ts";
import { Renamer, renamedField } from "./rename.ts";
import { applySetters, compileSetters, type EditContext, type Setter } from "./setters.ts";

/** What an edit does apart from the payload. */
export interface Edited {
  readonly hidden: readonly HiddenValue[];
  /** The fields that the result omits as unchanged. */
  readonly unchanged: readonly string[];
  /** The effect of the option `metadata`. */
  readonly metadata: readonly (readonly [key: string, value: string | undefined])[];
}

/** Its message names the result that cannot be computed. */
export class NeedsOmitted extends Error {}

/** An entry of the option `metadata`. Without a template, it removes the key. */
interface MetadataEntry {
  readonly key: string;
  readonly template: Template | undefined;
  readonly reads: readonly MessagePart[];
}

const COUNTER = sessionKey<{ next: number }>("counter");
const NONE: readonly never[] = [];

/** Edits one message at a time: `edit` checks it and collects the changes, and `write` appends the result. */
export class Editor {
  readonly setters: readonly Setter[];
  /** After `edit`: the payload, if no option but `wrap` and `rename` has changed it. `write` would append the same bytes. */
  untouched: Uint8Array | undefined;
  private readonly settings: EditSettings;
  private readonly renamer: Renamer;
  private readonly epochs: readonly Epoch[];
  private readonly hider: FieldHider;
  private readonly selector: Selector | undefined;
  private readonly metadata: readonly MetadataEntry[];
  private readonly removedMetadata: readonly { test(key: string): boolean }[];
  /** The top-level fields that `set` and `compute` write. */
  private readonly assigned: readonly string[];
  /** Whether an option reads what an earlier one writes, so that the edits so far must be applied first. */
  private readonly epochReadsEdits: boolean;
  private readonly hiderReadsEdits: boolean;
  private readonly editsFields: boolean;
  private readonly document = new JsonEditor();
  private isChange = false;

  constructor(settings: EditSettings, context: EditContext) {
    const { clock, session } = context;
    const options = { clock, env: process.env, counter: session.ensure(COUNTER, () => ({ next: 0 })) };
    this.settings = settings;
    this.setters = compileSetters(settings, options, context);
    this.metadata = Object.entries(settings.metadata).map(([key, value]) => ({
      key,
      template: value === null ? undefined : new Template(String(value), options),
      reads: templateParts(String(value)),
    }));
    this.removedMetadata = Object.keys(settings.metadata)
      .filter((key) => key.includes("*") && settings.metadata[key] === null)
      .map(toKeyPattern);
    this.hider = new FieldHider(settings);
    this.epochs = Object.entries(settings.epoch).map(([text, unit]) => ({ unit, pattern: parsePattern(text) }));
    this.selector = settings.keep.length > 0 ? new Selector(settings, this.document.index) : undefined;
    this.renamer = new Renamer(settings);
    this.assigned = fieldChanges(settings).assigned;

    const set = this.setters.map(({ path }) => path);
    const times = this.epochs.map(({ pattern }) => pattern);
    // What `set` copies from a wrapped payload has not been checked for duplicate keys.
    const written = settings.wrap == null ? set : [[]];
    this.epochReadsEdits = anyOverlaps(written, times);
    this.hiderReadsEdits = anyOverlaps([...written, ...times], this.hider.patterns);
    this.editsFields = set.length + times.length + this.hider.patterns.length > 0;
  }

  /**
   * @param omittedFields The fields that an update omits as unchanged.
   * @throws A {@link NeedsOmitted} error, or one that rejects the message.
   */
  edit(received: MessageBatch, index: number, omittedFields: readonly string[] = NONE): Edited {
    const { settings, selector } = this;
    const isPartial = omittedFields.length > 0;
    if (settings.wrap != null && isPartial) throw new NeedsOmitted("wrap");

    const batch = this.renamer.apply(received, index);
    const omitted = isPartial ? omittedFields.map((name) => renamedField(settings, name)) : NONE;
    const skipped = isPartial ? this.unchangedSetters(batch.payload(index), omitted) : NONE;
    const hidden = this.editFields(batch, received, index, skipped);

    if (selector && !this.untouched) {
      this.applyEdits();
      selector.check();
      this.isChange = received.metadata(index).has(CHANGE_METADATA.operation);
    }

    return {
      hidden,
      unchanged: isPartial ? this.unchangedFields(omitted, skipped) : NONE,
      metadata: this.metadata.length > 0 ? this.editMetadata(batch, received, index) : NONE,
    };
  }

  /** Appends the payload that the last `edit` has made. */
  write(out: ByteSink): void {
    if (this.untouched) out.put(this.untouched);
    else if (this.selector) this.selector.write(this.isChange, out);
    else this.document.write(out);
  }

  /** Computes at least `fields` from a payload that has only a key. */
  editKey(key: Message, fields: readonly string[]): JsonObject {
    const { setters } = this;
    const needed = setters.filter(({ path }) => fields.includes(`${path[0]}`)).flatMap((one) => [one, ...one.inputs]);
    const skipped = setters.filter((setter) => !needed.includes(setter));
    const batch = this.renamer.apply(batchOf([key]), 0);
    this.editFields(batch, batch, 0, skipped);
    return fieldsOf(this.untouched ?? this.document.toBuffer());
  }

  /** Selects a payload, and collects the edits of `set`, `compute`, `epoch`, `hash`, `mask` and `remove`. */
  private editFields(
    batch: MessageBatch,
    received: MessageBatch,
    index: number,
    skipped: readonly Setter[],
  ): readonly HiddenValue[] {
    const { document } = this;
    const { unsafeSlab: slab } = batch;
    const bytes = slab ? slab.bytes : batch.payload(index);
    const start = slab ? slab.starts[index]! : 0;
    const end = slab ? slab.ends[index]! : bytes.length;

    // An empty payload is a tombstone, which must reach the sink.
    this.untouched = start === end || !(this.editsFields || this.selector) ? batch.payload(index) : undefined;
    if (this.untouched) return NONE;
    readDocument(document, bytes, start, end);

    applySetters(document, this.setters, ({ reads }) => (this.readsWrapped(reads) ? received : batch), index, skipped);

    let isEdited = this.epochReadsEdits && this.applyEdits();
    for (const epoch of this.epochs) applyEpoch(document, epoch);

    if (this.hiderReadsEdits && this.applyEdits()) isEdited = true;
    const hidden: HiddenValue[] = [];
    this.hider.apply(document, hidden);

    if (!isEdited && !document.hasEdits && !this.selector) this.untouched = batch.payload(index);
    return hidden;
  }

  /** Makes the edits so far visible in the document's index. Returns whether there were any. */
  private applyEdits(): boolean {
    if (!this.document.hasEdits) return false;

    const edited = this.document.toBuffer();
    readDocument(this.document, edited, 0, edited.length);
    return true;
  }

  private editMetadata(batch: MessageBatch, received: MessageBatch, index: number): Edited["metadata"] {
    const matches = this.removedMetadata.flatMap((pattern) =>
      [...batch.metadata(index).keys()].filter((key) => pattern.test(key)),
    );
    return [
      ...matches.map((key) => [key, undefined] as const),
      ...this.metadata.map(
        ({ key, template, reads }) =>
          [key, template?.resolve(this.readsWrapped(reads) ? received : batch, index)] as const,
      ),
    ];
  }

  /** An update can omit large values that it did not change. What is computed from one is unchanged too, not null. */
  private unchangedSetters(payload: Uint8Array, omittedNames: readonly string[]): Setter[] {
    const { setters } = this;
    const omitted = omittedNames.map((name) => payloadPart([name]));
    const skipped = setters.filter(({ path, reads }) =>
      [...reads, ...(path.length > 1 ? [payloadPart(path)] : [])].some(
        (part) => part === "payload" || omitted.includes(part),
      ),
    );
    const row = fieldsOf(payload);
    const mixed = skipped.find(
      ({ path, reads }) =>
        reads.some((part) => part.startsWith("payload") && !omitted.includes(part)) ||
        (path.length > 1 && (row.get(String(path[0])) ?? null) !== null) ||
        setters.some((other) => other.path[0] === path[0] && !skipped.includes(other)),
    );
    if (mixed) throw new NeedsOmitted(`the field ${formatPath(mixed.path)}`);
    return skipped;
  }

  private unchangedFields(omitted: readonly string[], skipped: readonly Setter[]): string[] {
    const names = [
      ...omitted.filter((name) => !this.assigned.includes(name)),
      ...skipped.map(({ path }) => `${path[0]}`),
    ];
    return names.filter((name) => isWritten(this.settings, name));
  }

  /** Whether these parts are fields of the received payload, which `wrap` has turned into a string. */
  private readsWrapped(parts: readonly MessagePart[]): boolean {
    const { wrap, rename } = this.settings;
    if (wrap == null || parts.includes(payloadPart([rename[wrap] ?? wrap]))) return false;
    return parts.some((part) => part.startsWith("payload:"));
  }
}

function anyOverlaps(written: readonly Pattern[], read: readonly Pattern[]): boolean {
  return written.some((one) => read.some((other) => overlaps(one, other)));
}

/** `*` matches any characters. Only a pattern that starts with `mqb.src.` removes the position, which sinks may need. */
function toKeyPattern(text: string): { test(key: string): boolean } {
  if (!text.includes("*")) return { test: (key) => key === text };

  const pattern = compilePattern(`^${wildcardSource(text)}$`);
  const removesPosition = text.startsWith(SOURCE_PREFIX);
  return { test: (key) => (removesPosition || !key.startsWith(SOURCE_PREFIX)) && pattern.test(key) };
}
