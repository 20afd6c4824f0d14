import { CLOSE_OBJECT, encodeKey, FieldKind, NO_NODE, OPEN_OBJECT } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { writeInteger } from "./avro-binary.ts";
import type { Decoding } from "./avro-decoding.ts";
import { type AvroType, type Document, encodeAs, type JsonKind, Mismatch, valuesOf } from "./avro-type.ts";

/** The kind of a JSON value that is no number, by its first byte. */
const KINDS: ReadonlyMap<number | undefined, JsonKind> = new Map([
  [0x6e, "null"],
  [0x74, "boolean"],
  [0x66, "boolean"],
  [0x22, "string"],
  [0x5b, "array"],
  [OPEN_OBJECT, "object"],
]);

/** A value that fits several branches of a union. An enclosing union must not take another branch instead. */
class Ambiguity extends Mismatch {}

interface Branch {
  readonly type: AvroType;
  readonly position: number;
  /** Unique in the union. */
  readonly name: string;
  /** The name as a JSON key. */
  readonly tag: Buffer;
}

/** The result of trying the branches: the one that fits, or why an array or object fits none. */
type Choice = Branch | Mismatch | undefined;

/**
 * In JSON, a union is the value of its branch if the kind of that value identifies the branch. Otherwise it is tagged as
 * in Avro's JSON encoding: `{"bytes": "/wA="}`. A union that can have tags also tags its records and maps, so that
 * they are not mistaken for one.
 */
export class UnionType implements AvroType {
  readonly name = "union";
  readonly expected: string;
  readonly kinds: readonly JsonKind[];
  private readonly branches: readonly Branch[];
  private readonly byName: ReadonlyMap<string, Branch>;
  private readonly hasTags: boolean;
  private readonly owners: ReadonlyMap<JsonKind, readonly Branch[]>;
  /** By node. Without it, a recursive type with several records would be searched in exponential time. */
  private readonly choices = new WeakMap<Document, Map<number, Choice>>();

  constructor(types: readonly AvroType[]) {
    if (types.length === 0) throw new Error("empty union");

    this.branches = types.map((type, position) => {
      // Some libraries accept a type twice, with different logical types.
      const isRepeated = types.findIndex(({ name }) => name === type.name) < position;
      const name = isRepeated ? `${type.name}.${position}` : type.name;
      return { type, position, name, tag: encodeKey(name) };
    });
    this.byName = new Map(this.branches.map((branch) => [branch.name, branch]));
    this.expected = types.map(({ expected }) => expected).join(" or ");
    this.kinds = types.flatMap(({ kinds }) => kinds);
    this.hasTags = new Set(this.kinds).size < this.kinds.length;
    this.owners = new Map(this.kinds.map((kind) => [kind, ownersOf(this.branches, kind)]));
  }

  decode(decoding: Decoding): void {
    const branch = this.branches[decoding.integer()];
    if (!branch) throw new Error("invalid union index");

    if (this.hasTags) this.decodeWithTag(branch, decoding);
    else branch.type.decode(decoding);
  }

  encode(document: Document, node: number, out: GrowingBuffer): boolean {
    if (document.isDefault) return isChosen(choose(this.branches, document, node, out));

    const { index } = document;
    const kind = kindAt(index.bytes, index.start(node));
    if (kind === "object" && this.encodeTagged(document, node, out)) return true;

    const owners = this.owners.get(kind) ?? [];
    if (index.kind(node) < FieldKind.object || owners.length <= 1)
      return isChosen(this.choosePlain(owners, document, node, out));

    const choices = this.choices.get(document) ?? new Map<number, Choice>();
    this.choices.set(document, choices);
    const known = choices.get(node);
    if (known) return isChosen(known instanceof Mismatch ? known : choose([known], document, node, out));

    const choice = this.choosePlain(owners, document, node, out);
    choices.set(node, choice);
    return isChosen(choice);
  }

  /** A union counts as its largest branch. */
  countValues(seen: Set<AvroType>): number {
    return Math.max(...this.branches.map(({ type }) => valuesOf(type, seen)));
  }

  /** Writes the tag that the usual kind of the branch needs, and corrects that after an exceptional value. */
  private decodeWithTag(branch: Branch, decoding: Decoding): void {
    const { out } = decoding;
    const start = out.length;
    const hasTag = this.needsTag(branch, branch.type.kinds[0]!);
    if (hasTag) openTag(branch, out);

    const valueStart = out.length;
    branch.type.decode(decoding);

    const needsTag = this.needsTag(branch, kindAt(out.bytes, valueStart));
    if (needsTag !== hasTag) {
      const value = Buffer.from(out.written(valueStart));
      out.length = start;
      if (needsTag) openTag(branch, out);
      out.put(value);
    }
    if (needsTag) out.byte(CLOSE_OBJECT);
  }

  private needsTag(branch: Branch, kind: JsonKind): boolean {
    const owners = this.owners.get(kind);
    return kind === "object" || owners?.length !== 1 || owners[0] !== branch;
  }

  /** Returns false if the object is not a tagged value. */
  private encodeTagged(document: Document, object: number, out: GrowingBuffer): boolean {
    const { index } = document;
    const member = index.first(object);
    if (member === NO_NODE || index.next(member) !== NO_NODE) return false;
    if (!this.hasTags && this.owners.has("object")) return false;

    const branch = this.byName.get(index.key(member));
    if (!branch) return false;
    writeInteger(branch.position, out);
    encodeAs(branch.type, document, member, out, branch.name);
    return true;
  }

  /** A number in a string, or a timestamp as an integer, is accepted if no branch of its own kind fits. */
  private choosePlain(owners: readonly Branch[], document: Document, node: number, out: GrowingBuffer): Choice {
    return choose(owners, document, node, out) ?? choose(this.branches, document, node, out);
  }
}

/** The branches whose values usually have this kind or, if there are none, those whose values exceptionally do. */
function ownersOf(branches: readonly Branch[], kind: JsonKind): Branch[] {
  const usual = branches.filter(({ type }) => type.kinds[0] === kind);
  return usual.length > 0 ? usual : branches.filter(({ type }) => type.kinds.includes(kind));
}

/**
 * Appends the encoding of the branch that fits. Avro gives a default to the first such branch.
 * @throws {Ambiguity} If any other value fits several.
 */
function choose(branches: readonly Branch[], document: Document, node: number, out: GrowingBuffer): Choice {
  let chosen: Branch | undefined;
  let rivals = "";
  let mismatch: Mismatch | undefined;

  for (const branch of branches) {
    const start = out.length;
    try {
      writeInteger(branch.position, out);
      if (!branch.type.encode(document, node, out)) out.length = start;
      else if (document.isDefault) return branch;
      else if (chosen) rivals += ` and ${branch.name}`;
      else chosen = branch;
    } catch (error) {
      if (!(error instanceof Mismatch) || error instanceof Ambiguity) throw error;
      out.length = start;
      mismatch ??= error;
    }
  }

  if (!chosen || rivals === "") return chosen ?? mismatch;
  throw new Ambiguity(`fits the union branches ${chosen.name}${rivals}; name one, as in {"${chosen.name}": …}`);
}

/** @throws {Mismatch} That of the choice. */
function isChosen(choice: Choice): boolean {
  if (!(choice instanceof Mismatch)) return choice !== undefined;

  // A copy, because the choice may be used again and the path grows as the error propagates.
  const error = new Mismatch(choice.message);
  error.path.push(...choice.path);
  throw error;
}

function openTag({ tag }: Branch, out: GrowingBuffer): void {
  out.byte(OPEN_OBJECT);
  out.put(tag);
}

function kindAt(json: Uint8Array, start: number): JsonKind {
  return KINDS.get(json[start]) ?? "number";
}
