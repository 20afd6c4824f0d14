/** Implements `keep` of `edit`. */
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COMMA,
  encodeKey,
  FieldKind,
  type JsonIndex,
  type JsonPath,
  NO_NODE,
  OPEN_ARRAY,
  OPEN_OBJECT,
  ROOT_NODE,
  writeCompact,
} from "@mqb/json";
import type { ByteSink } from "@mqb/sdk/unstable";
import { errors, invalidConfig, rejected } from "../errors.ts";
import { exactPath } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";

/** The members to keep, in the order of the option, or `undefined` for the whole value. It applies to each item of an array. */
type Selection = ReadonlyMap<string, { readonly key: Buffer; readonly inner: Selection }> | undefined;

const MAX_LISTED = 100;

/** Selects fields from the current document of an index. */
export class Selector {
  private readonly index: JsonIndex;
  private readonly selection: Selection;
  private readonly rejectsOthers: boolean;

  constructor({ keep, on_omitted }: EditSettings, index: JsonIndex) {
    const paths = keep.map(exactPath);
    if (paths.some((path) => path.some((step) => typeof step === "number")))
      throw invalidConfig("edit", "keep cannot select an item of an array", {
        hint: "copy the item to a field first, as in set.first=${payload:items.0}",
      });

    this.index = index;
    this.selection = selectionOf(paths);
    this.rejectsOthers = on_omitted === "fail";
  }

  /** @throws The error that rejects the message. */
  check(): void {
    const kind = this.index.kind(ROOT_NODE);
    if (kind !== FieldKind.object && kind !== FieldKind.array) throw rejected("edit", "keep requires a JSON object");
    if (!this.rejectsOthers) return;

    const omitted = new Set<string>();
    this.findOmitted(ROOT_NODE, this.selection, "", omitted);
    if (omitted.size > 0) throw errors.FIELDS_OMITTED({ fields: [...omitted].slice(0, MAX_LISTED) });
  }

  /** @param isChange A field that a change event lacks stays absent, because null would overwrite the stored value. */
  write(isChange: boolean, out: ByteSink): void {
    this.writeValue(ROOT_NODE, this.selection, isChange, out);
  }

  private writeValue(node: number, selection: Selection, isChange: boolean, out: ByteSink): void {
    if (!selection && node === NO_NODE) out.ascii("null");
    else if (!selection) writeCompact(this.index, node, out);
    else if (this.index.kind(node) === FieldKind.array) this.writeItems(node, selection, isChange, out);
    else this.writeMembers(node, selection, isChange, out);
  }

  private writeItems(array: number, selection: Selection, isChange: boolean, out: ByteSink): void {
    const first = this.index.first(array);
    out.byte(OPEN_ARRAY);
    for (let item = first; item !== NO_NODE; item = this.index.next(item)) {
      if (item !== first) out.byte(COMMA);
      this.writeValue(item, selection, isChange, out);
    }
    out.byte(CLOSE_ARRAY);
  }

  private writeMembers(node: number, selection: NonNullable<Selection>, isChange: boolean, out: ByteSink): void {
    let isFirst = true;
    out.byte(OPEN_OBJECT);
    for (const [name, { key, inner }] of selection) {
      const member = this.index.member(node, name);
      if (isChange && member === NO_NODE) continue;

      if (!isFirst) out.byte(COMMA);
      isFirst = false;
      out.put(key);
      this.writeValue(member, inner, isChange, out);
    }
    out.byte(CLOSE_OBJECT);
  }

  /** Adds the fields that the selection does not cover, as `remove` takes them. `at` is the path of `node`. */
  private findOmitted(node: number, selection: Selection, at: string, omitted: Set<string>): void {
    const { index } = this;
    const kind = index.kind(node);
    if (!selection || kind === FieldKind.null) return;
    if (kind !== FieldKind.object && kind !== FieldKind.array) omitted.add(at);

    for (let child = index.first(node); child !== NO_NODE; child = index.next(child)) {
      if (kind === FieldKind.array) this.findOmitted(child, selection, `${at}[*]`, omitted);
      else {
        const name = index.key(child);
        const selected = selection.get(name);
        if (!selected) omitted.add(memberPath(at, name));
        else if (selected.inner) this.findOmitted(child, selected.inner, memberPath(at, name), omitted);
      }
    }
  }
}

function selectionOf(paths: readonly JsonPath[]): Selection {
  if (paths.some((path) => path.length === 0)) return undefined;

  const groups = Map.groupBy(paths, ([name]) => String(name));
  return new Map(
    Array.from(groups, ([name, group]) => [
      name,
      { key: encodeKey(name), inner: selectionOf(group.map((path) => path.slice(1))) },
    ]),
  );
}

function memberPath(parent: string, name: string): string {
  return /^[^.[\]]+$/.test(name) ? `${parent}${parent && "."}${name}` : `${parent}["${name}"]`;
}
