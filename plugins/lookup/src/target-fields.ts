import { type BatchFields, depthError, FieldKind, formatPath, type JsonPath } from "@mqb/json";
import type { MqbError } from "@mqb/sdk";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";

/** A node in the tree of target fields. */
interface TargetField {
  readonly path: JsonPath;
  /** Its JSON key, including the colon. */
  readonly key: Buffer;
  /** The lookup whose result is written here, or -1 for a parent object. */
  readonly lookup: number;
  readonly children: readonly TargetField[];
  /** Its index among the located fields. */
  readonly field: number;
}

const COMMA = 0x2c;
const CLOSE_OBJECT = 0x7d;
const OPEN_OBJECT = 0x7b;

/** The target fields of several lookups. All other bytes of a payload are preserved. */
export class TargetFields {
  /** The fields to locate. They come first in a batch's field list. */
  readonly paths: readonly JsonPath[];
  private readonly root: TargetField;
  private readonly all: readonly TargetField[];

  /** The paths must not overlap. */
  constructor(paths: readonly JsonPath[]) {
    const all: TargetField[] = [];
    this.root = buildTarget([], paths, all);
    this.all = all;
    this.paths = all.map(({ path }) => path);
  }

  of(found: BatchFields): LocatedTargets {
    return new LocatedTargets(found, this.root, this.all);
  }
}

/** The target fields in one batch. */
export class LocatedTargets {
  private readonly found: BatchFields;
  private readonly root: TargetField;
  private readonly all: readonly TargetField[];
  /** The offset up to which the payload being written was copied. */
  private copied = 0;
  private values: readonly (Uint8Array | undefined)[] = [];

  constructor(found: BatchFields, root: TargetField, all: readonly TargetField[]) {
    this.found = found;
    this.root = root;
    this.all = all;
  }

  /** Returns an error if a parent of a target field is not an object. */
  validate(index: number): MqbError | undefined {
    this.found.at(index);
    for (let i = 0; i < this.all.length; i++) {
      const { path, lookup } = this.all[i]!;
      const kind = this.found.kind(i);
      if (kind === FieldKind.object || lookup >= 0 || (kind === FieldKind.absent && path.length > 0)) continue;
      const into = formatPath(firstLeaf(this.all[i]!).path);
      const { bytes, payloadStart, payloadEnd } = this.found;
      return kind === FieldKind.absent
        ? (depthError(bytes.subarray(payloadStart, payloadEnd)) ?? errors.NOT_JSON({ into }))
        : errors.NOT_AN_OBJECT({ into, at: formatPath(path) });
    }
    return undefined;
  }

  /** Writes a payload with one value per lookup; `undefined` omits the field. */
  write(index: number, values: readonly (Uint8Array | undefined)[], out: GrowingBuffer): void {
    const { found } = this;
    found.at(index);
    this.copied = found.payloadStart;
    this.values = values;
    this.object(this.root, out);
    out.copy(found.bytes, this.copied, found.payloadEnd);
  }

  /** Rewrites an existing object. */
  private object(target: TargetField, out: GrowingBuffer): void {
    const { children } = target;
    let missing = false;
    let last = -1;
    // In payload order.
    for (let n = 0; n < children.length; n++) {
      const next = this.nextChild(children, last);
      if (!next) break;
      last = this.found.start(next.field);
      if (next.lookup < 0) this.object(next, out);
      else this.replace(next, out);
    }
    for (const child of children) if (this.isMissing(child) && this.hasValue(child)) missing = true;
    if (missing) this.add(target, out);
  }

  private nextChild(children: readonly TargetField[], after: number): TargetField | undefined {
    let next: TargetField | undefined;
    let nearest = Number.POSITIVE_INFINITY;
    for (const child of children) {
      if (this.isMissing(child)) continue;
      const start = this.found.start(child.field);
      if (start <= after || start >= nearest) continue;
      next = child;
      nearest = start;
    }
    return next;
  }

  private replace({ field, lookup }: TargetField, out: GrowingBuffer): void {
    const value = this.values[lookup];
    if (!value) return;
    out.copy(this.found.bytes, this.copied, this.found.start(field));
    out.put(value);
    this.copied = this.found.end(field);
  }

  /** Appends the missing members to an object. */
  private add(target: TargetField, out: GrowingBuffer): void {
    const { bytes } = this.found;
    let end = this.found.end(target.field) - 1;
    while (isBlank(bytes[end - 1]!)) end--;
    out.copy(bytes, this.copied, end);
    this.copied = end;
    let first = bytes[end - 1] === OPEN_OBJECT && end - 1 === this.found.start(target.field);
    for (const child of target.children) {
      if (!this.isMissing(child) || !this.hasValue(child)) continue;
      if (!first) out.byte(COMMA);
      first = false;
      this.writeMember(child, out);
    }
  }

  /** Writes a new member. */
  private writeMember({ key, lookup, children }: TargetField, out: GrowingBuffer): void {
    out.put(key);
    if (lookup >= 0) {
      out.put(this.values[lookup]!);
      return;
    }
    let before = OPEN_OBJECT;
    for (const child of children) {
      if (!this.hasValue(child)) continue;
      out.byte(before);
      before = COMMA;
      this.writeMember(child, out);
    }
    out.byte(CLOSE_OBJECT);
  }

  private isMissing({ field }: TargetField): boolean {
    return this.found.kind(field) === FieldKind.absent;
  }

  private hasValue({ lookup, children }: TargetField): boolean {
    return lookup >= 0 ? this.values[lookup] !== undefined : children.some((child) => this.hasValue(child));
  }
}

function isBlank(byte: number): boolean {
  return byte === 32 || byte === 10 || byte === 13 || byte === 9;
}

function firstLeaf(target: TargetField): TargetField {
  return target.lookup >= 0 ? target : firstLeaf(target.children[0]!);
}

/** Builds the subtree at a path, and adds its nodes to `all` in preorder. */
function buildTarget(path: JsonPath, paths: readonly JsonPath[], all: TargetField[]): TargetField {
  const depth = path.length;
  const lookupIndex = paths.findIndex((child) => child.length === depth && startsWith(child, path));
  const keys = new Set(
    paths.filter((child) => child.length > depth && startsWith(child, path)).map((child) => child[depth]!),
  );
  const children: TargetField[] = [];
  const key = Buffer.from(depth === 0 ? "" : `${JSON.stringify(path[depth - 1])}:`);
  const target: TargetField = { path, key, lookup: lookupIndex, children, field: all.length };
  all.push(target);
  for (const step of keys) children.push(buildTarget([...path, step], paths, all));
  return target;
}

function startsWith(path: JsonPath, prefix: JsonPath): boolean {
  return prefix.every((step, i) => path[i] === step);
}
