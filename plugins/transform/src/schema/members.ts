import { type JsonObject, readString } from "@mqb/json";
import { keySegment } from "../failure.ts";

const BACKSLASH = 0x5c;

interface HasDefault {
  readonly default: Buffer | undefined;
}

export interface Member<Node> {
  readonly key: string;
  readonly node: Node | undefined;
  readonly required: boolean;
}

/** The properties of an object schema. Tracks which of them the current object has. */
export class Members<Node extends HasDefault> {
  readonly nodes: readonly (Node | undefined)[];
  readonly required: readonly boolean[];
  /** Each property's segment in an error path. */
  readonly segments: readonly string[];
  /** `"key":` of each. */
  readonly labels: readonly Buffer[];
  /** Properties that are required or have a default. */
  readonly expected: readonly number[];
  readonly names: readonly string[];
  private readonly keys: readonly Buffer[];
  private readonly byLength: (number[] | undefined)[] = [];
  private readonly seen: Uint32Array;
  private generation = 0;
  /** The predicted next property, because objects usually share their field order. */
  private next = 0;

  constructor(members: readonly Member<Node>[]) {
    this.nodes = members.map(({ node }) => node);
    this.required = members.map(({ required }) => required);
    this.names = members.map(({ key }) => key);
    this.segments = this.names.map(keySegment);
    this.keys = this.names.map((key) => Buffer.from(key));
    this.labels = this.names.map((key) => Buffer.from(`${JSON.stringify(key)}:`));
    this.expected = [...members.keys()].filter((index) => this.required[index]! || this.nodes[index]?.default);
    this.seen = new Uint32Array(members.length);
    for (const [index, { length }] of this.keys.entries()) (this.byLength[length] ??= []).push(index);
  }

  /** Resets the state for the next object. */
  begin(): void {
    if (this.generation === 0xffffffff) {
      this.generation = 0;
      this.seen.fill(0);
    }
    this.generation++;
    this.next = 0;
  }

  /** Marks a field as seen. Returns false for a duplicate. */
  markSeen(index: number): boolean {
    if (this.seen[index] === this.generation) return false;
    this.seen[index] = this.generation;
    return true;
  }

  has(index: number): boolean {
    return this.seen[index] === this.generation;
  }

  /** Returns a missing required field that has no default, or -1. */
  missingIn(object: JsonObject, applyDefaults: boolean): number {
    const isMissing = (index: number): boolean =>
      this.required[index]! &&
      !(applyDefaults && this.nodes[index]?.default !== undefined) &&
      !object.has(this.names[index]!);
    return this.expected.find(isMissing) ?? -1;
  }

  /** Returns the field whose key is between the quotes at `open` and `close`, or -1. */
  find(bytes: Uint8Array, open: number, close: number): number {
    const start = open + 1;
    const length = close - start;
    const guess = this.next;
    if (guess < this.keys.length && matchesAt(this.keys[guess]!, bytes, start, length)) {
      this.next = guess + 1;
      return guess;
    }
    const candidates = this.byLength[length];
    if (candidates) {
      for (let i = 0; i < candidates.length; i++) {
        const index = candidates[i]!;
        if (!matchesAt(this.keys[index]!, bytes, start, length)) continue;
        this.next = index + 1;
        return index;
      }
    }
    for (let at = start; at < close; at++) {
      if (bytes[at] === BACKSLASH) return this.names.indexOf(readString(bytes, open, close + 1));
    }
    return -1;
  }
}

function matchesAt(key: Buffer, bytes: Uint8Array, start: number, length: number): boolean {
  if (key.length !== length) return false;
  for (let i = 0; i < length; i++) if (key[i] !== bytes[start + i]) return false;
  return true;
}
