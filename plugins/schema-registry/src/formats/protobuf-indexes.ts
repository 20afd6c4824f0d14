/**
 * Message indexes are the path from a file to a message type. Serializers agree on them except for map fields.
 * Python numbers the types of the compiled descriptor, in which protoc generates a nested type for each map. Java
 * numbers the `message` declarations of the registered text. So the two agree if the registry holds a descriptor or text
 * with explicit entry types, which is what both register by default, and differ if it holds `map<K, V>` fields.
 */
import type { DescFile, DescMessage } from "@mqb/protobuf";
import { asBuffer } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { AvroReader, writeInteger } from "./avro-binary.ts";

const MAX_NESTING = 100;

/** Whether map entries have an index. */
export type Counting = "count" | "skip" | "unknown";

export interface IndexPaths {
  /** Every message type, in the order of the file, with its path if that is certain. */
  readonly written: ReadonlyMap<DescMessage, readonly number[] | undefined>;
  /** Returns the types that a path can mean. */
  readonly typesAt: (path: readonly number[]) => readonly DescMessage[];
}

export function indexPaths(file: DescFile, counting: Counting): IndexPaths {
  const written = new Map<DescMessage, readonly number[] | undefined>();
  const ranges = new Map<DescMessage, readonly [min: number, max: number]>();
  const visit = (parent: DescMessage | undefined, path: readonly number[] | undefined): void => {
    const types = parent?.nestedMessages ?? file.messages;
    const withEntries = parent?.proto.nestedType ?? file.proto.messageType;
    for (const [skipped, type] of types.entries()) {
      const counted = withEntries.indexOf(type.proto);
      const index = counting === "count" ? counted : skipped;
      // A registry that reformats the text moves the fields, so any map may have preceded the type in the original.
      const slack = counting === "unknown" ? withEntries.length - types.length : 0;
      const isCertain = counting !== "unknown" || counted === skipped;
      const own = path && isCertain ? [...path, index] : undefined;
      ranges.set(type, [index, index + slack]);
      written.set(type, own);
      visit(type, own);
    }
  };
  visit(undefined, []);
  const isAt = (type: DescMessage, index: number): boolean => {
    const [min, max] = ranges.get(type)!;
    return index >= min && index <= max;
  };
  return {
    written,
    typesAt(path) {
      let types = file.messages.filter((type) => isAt(type, path[0]!));
      for (const index of path.slice(1)) {
        types = types.flatMap(({ nestedMessages }) => nestedMessages.filter((type) => isAt(type, index)));
      }
      return types;
    },
  };
}

/** Message indexes are zigzag varints, like Avro's int. */
export function writeIndexes(path: readonly number[]): Uint8Array {
  // An empty list is the short form for the first message type.
  const indexes = path.length === 1 && path[0] === 0 ? [] : path;
  const out = new GrowingBuffer();
  for (const value of [indexes.length, ...indexes]) writeInteger(value, out);
  return Buffer.from(out.written());
}

/** Splits a body into its path, which is never empty, and the message. */
export function readIndexes(body: Uint8Array): { path: number[]; rest: Uint8Array } {
  const reader = new AvroReader(asBuffer(body));
  const next = (): number => {
    const value = reader.integer();
    if (reader.isTruncated) throw new Error("the message indexes are truncated");
    return value;
  };
  const count = next();
  if (count < 0 || count > MAX_NESTING) throw new Error(`${count} is not a valid number of message indexes`);
  const path = count === 0 ? [0] : Array.from({ length: count }, next);
  return { path, rest: body.subarray(reader.at) };
}
