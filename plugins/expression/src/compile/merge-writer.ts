/** Writes `merge([…])` and `mergeDeep([…])` member by member, so that the objects of the payload are copied and not built. */
import {
  CLOSE_OBJECT,
  COMMA,
  encodeKey,
  FieldKind,
  JsonIndex,
  NO_NODE,
  OPEN_OBJECT,
  ROOT_NODE,
  writeKey,
} from "@mqb/json";
import type { ByteSink } from "@mqb/sdk/unstable";
import { combineDeep } from "../functions/collections.ts";
import type { MessageSource } from "../message-source.ts";
import { fromJson, isObject, type Value } from "../value.ts";
import type { Code, Frame } from "./frame.ts";
import { writeIndexed, writeValue } from "./output.ts";
import type { LiteralMember, Writer } from "./writer.ts";

/** One of the objects that are merged. A member is a number, or `NO_NODE` if there is none. Null has no members. */
export interface Operand {
  /** Moves to the current message. Returns false if the members cannot be listed, as for an array. */
  select(frame: Frame, source: MessageSource): boolean;
  first(): number;
  next(member: number): number;
  find(key: string): number;
  key(member: number): string;
  value(member: number, frame: Frame): Value;
  writeKey(member: number, into: ByteSink): void;
  writeValue(member: number, frame: Frame, source: MessageSource, into: ByteSink): void;
}

/** @param call Evaluates the whole call, for a message in which an operand has no list of members. */
export function mergeWriter(operands: readonly Operand[], isDeep: boolean, call: Code): Writer {
  function isInEarlier(position: number, key: string): boolean {
    for (let at = 0; at < position; at++) if (operands[at]!.find(key) !== NO_NODE) return true;
    return false;
  }

  /** Writes the value that results from a member and those of later operands with its key. */
  function writeMerged(position: number, member: number, frame: Frame, source: MessageSource, into: ByteSink): void {
    let operand = operands[position]!;
    const key = operand.key(member);
    let combined: Value | undefined;

    for (let at = position + 1; at < operands.length; at++) {
      const later = operands[at]!;
      const laterMember = later.find(key);
      if (laterMember === NO_NODE) continue;

      if (isDeep) {
        const earlier = combined === undefined ? operand.value(member, frame) : combined;
        combined = combineDeep(earlier, later.value(laterMember, frame), frame);
      } else {
        // A replaced value is written and discarded, because its error still fails the expression.
        const mark = into.length;
        operand.writeValue(member, frame, source, into);
        into.length = mark;
      }
      operand = later;
      member = laterMember;
    }

    if (combined === undefined) operand.writeValue(member, frame, source, into);
    else writeValue(combined, into);
  }

  return (frame, source, into) => {
    for (const operand of operands) if (!operand.select(frame, source)) return writeValue(call(frame), into);

    frame.step(operands.length);
    into.byte(OPEN_OBJECT);
    const start = into.length;
    for (let position = 0; position < operands.length; position++) {
      const operand = operands[position]!;
      for (let member = operand.first(); member !== NO_NODE; member = operand.next(member)) {
        frame.step();
        if (position > 0 && isInEarlier(position, operand.key(member))) continue;

        if (into.length > start) into.byte(COMMA);
        operand.writeKey(member, into);
        writeMerged(position, member, frame, source, into);
      }
    }
    into.byte(CLOSE_OBJECT);
  };
}

/** The payload, or one of its fields. */
export class PayloadOperand implements Operand {
  private readonly slot: number | undefined;
  private readonly index = new JsonIndex();
  private isNull = false;

  /** @param slot The field, or `undefined` for `$root`. */
  constructor(slot: number | undefined) {
    this.slot = slot;
  }

  select(_: Frame, source: MessageSource): boolean {
    const kind = this.slot === undefined ? FieldKind.object : source.kind(this.slot);
    this.isNull = kind === FieldKind.null || kind === FieldKind.absent;
    if (kind !== FieldKind.object) return this.isNull;

    source.readInto(this.index, this.slot);
    return !this.index.hasDuplicates(ROOT_NODE);
  }

  first(): number {
    return this.isNull ? NO_NODE : this.index.first(ROOT_NODE);
  }

  next(member: number): number {
    return this.index.next(member);
  }

  find(key: string): number {
    return this.isNull ? NO_NODE : this.index.member(ROOT_NODE, key);
  }

  key(member: number): string {
    return this.index.key(member);
  }

  value(member: number): Value {
    return fromJson(this.index.value(member));
  }

  writeKey(member: number, into: ByteSink): void {
    writeKey(this.index, member, into);
  }

  writeValue(member: number, _frame: Frame, _source: MessageSource, into: ByteSink): void {
    writeIndexed(this.index, member, into);
  }
}

/** An operand whose members are positions in a list of keys. */
class ListedKeys {
  private keys: readonly string[] = [];
  private positions = new Map<string, number>();

  protected setKeys(keys: readonly string[]): void {
    this.keys = keys;
    this.positions = new Map(keys.map((key, position) => [key, position]));
  }

  first(): number {
    return this.keys.length > 0 ? 0 : NO_NODE;
  }

  next(member: number): number {
    return member + 1 < this.keys.length ? member + 1 : NO_NODE;
  }

  find(key: string): number {
    return this.positions.get(key) ?? NO_NODE;
  }

  key(member: number): string {
    return this.keys[member]!;
  }
}

/** An object with distinct constant keys. */
export class LiteralOperand extends ListedKeys implements Operand {
  private readonly members: readonly LiteralMember[];
  private readonly labels: readonly Buffer[];

  constructor(members: readonly LiteralMember[]) {
    super();
    this.members = members;
    this.labels = members.map(({ key }) => encodeKey(key));
    this.setKeys(members.map(({ key }) => key));
  }

  select(): boolean {
    return true;
  }

  value(member: number, frame: Frame): Value {
    return this.members[member]!.code(frame);
  }

  writeKey(member: number, into: ByteSink): void {
    into.constant(this.labels[member]!);
  }

  writeValue(member: number, frame: Frame, source: MessageSource, into: ByteSink): void {
    this.members[member]!.writer(frame, source, into);
  }
}

/** Any other expression. */
export class ComputedOperand extends ListedKeys implements Operand {
  private readonly code: Code;
  private values: readonly Value[] = [];

  constructor(code: Code) {
    super();
    this.code = code;
  }

  select(frame: Frame): boolean {
    const object = this.code(frame) ?? new Map<string, Value>();
    if (!isObject(object)) return false;

    this.setKeys([...object.keys()]);
    this.values = [...object.values()];
    return true;
  }

  value(member: number): Value {
    return this.values[member]!;
  }

  writeKey(member: number, into: ByteSink): void {
    into.put(encodeKey(this.key(member)));
  }

  writeValue(member: number, _frame: Frame, _source: MessageSource, into: ByteSink): void {
    writeValue(this.values[member]!, into);
  }
}
