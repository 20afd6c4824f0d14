import { type JsonObject, readString } from "@mqb/json";
import { keySegment } from "../field-path.ts";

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
  readonly texts: readonly string[];
  private readonly keys: readonly Buffer[];
  private readonly byLength: (number[] | undefined)[] = [];
  private readonly seen: Uint32Array;
  private object = 0;
  /** The predicted next property, because objects usually share their field order. */
  private next = 0;

  constructor(members: readonly Member<Node>[]) {
    this.nodes = members.map(({ node }) => node);
    this.required = members.map(({ required }) => required);
    this.texts = members.map(({ key }) => key);
    this.segments = this.texts.map(keySegment);
    this.keys = this.texts.map((key) => Buffer.from(key));
    this.labels = this.texts.map((key) => Buffer.from(`${JSON.stringify(key)}:`));
    this.expected = [...members.keys()].filter((index) => this.required[index]! || this.nodes[index]?.default);
    this.seen = new Uint32Array(members.length);
    for (const [index, { length }] of this.keys.entries()) (this.byLength[length] ??= []).push(index);
  }

  /** Resets the state for the next object. */
  begin(): void {
    if (this.object === 0xffffffff) {
      this.object = 0;
      this.seen.fill(0);
    }
    this.object++;
    this.next = 0;
  }

  /** Marks a field as seen. Returns false for a duplicate. */
  see(index: number): boolean {
    if (this.seen[index] === this.object) return false;
    this.seen[index] = this.object;
    return true;
  }

  has(index: number): boolean {
    return this.seen[index] === this.object;
  }

  /** Returns a missing required field that has no default, or -1. */
  missingIn(object: JsonObject, applyDefaults: boolean): number {
    const lacks = (index: number): boolean =>
      this.required[index]! &&
      !(applyDefaults && this.nodes[index]?.default !== undefined) &&
      !object.has(this.texts[index]!);
    return this.expected.find(lacks) ?? -1;
  }

  /** Returns the field whose key is between the quotes at `open` and `close`, or -1. */
  find(bytes: Uint8Array, open: number, close: number): number {
    const start = open + 1;
    const length = close - start;
    const guess = this.next;
    if (guess < this.keys.length && isAt(this.keys[guess]!, bytes, start, length)) {
      this.next = guess + 1;
      return guess;
    }
    const same = this.byLength[length];
    if (same) {
      for (let i = 0; i < same.length; i++) {
        const index = same[i]!;
        if (!isAt(this.keys[index]!, bytes, start, length)) continue;
        this.next = index + 1;
        return index;
      }
    }
    for (let at = start; at < close; at++) {
      if (bytes[at] === BACKSLASH) return this.texts.indexOf(readString(bytes, open, close + 1));
    }
    return -1;
  }
}

function isAt(key: Buffer, bytes: Uint8Array, start: number, length: number): boolean {
  if (key.length !== length) return false;
  for (let i = 0; i < length; i++) if (key[i] !== bytes[start + i]) return false;
  return true;
}
