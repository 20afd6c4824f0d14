import { isUtf8 } from "node:buffer";
import { compileFields, parseJson, writeJson } from "@mqb/json";
import { asBuffer, Message } from "@mqb/sdk";
import type { Group } from "./groups.ts";

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** Builds a group's message: single-line JSON with the first member's metadata and a new id. */
export class Joiner {
  /** The number of payloads in which bytes were replaced by U+FFFD. */
  invalidUtf8 = 0;
  private readonly document = compileFields([]);

  /** An array of the payloads in arrival order. */
  byCount({ members }: Group): Message {
    const values = members.map(({ message }) => this.jsonOf(message.payload));
    return new Message(list("[", values, "]"), members[0]!.message.metadata);
  }

  /** An object keyed by branch in alphabetical order. The last message of each branch wins. */
  byBranch({ members }: Group, isComplete: boolean): Message {
    const last = new Map(members.map(({ branch, message }) => [branch, message]));
    const branches = [...last.keys()].sort();
    const fields = branches.map((branch) =>
      Buffer.concat([Buffer.from(`${JSON.stringify(branch)}:`), this.jsonOf(last.get(branch)!.payload)]),
    );
    const metadata = new Map(members[0]!.message.metadata)
      .set("join_branches", branches.join(","))
      .set("join_complete", String(isComplete));
    return new Message(list("{", fields, "}"), metadata);
  }

  /** Returns JSON on a single line. Invalid or too deeply nested JSON is encoded as a string. */
  private jsonOf(payload: Uint8Array): Uint8Array {
    if (!isUtf8(payload)) this.invalidUtf8 += 1;
    else if (this.document.find(payload, 0, payload.length)) {
      const hasLines = payload.includes(LINE_FEED) || payload.includes(CARRIAGE_RETURN);
      const value = hasLines ? toSingleLine(payload) : payload;
      if (value) return value;
    }
    return Buffer.from(JSON.stringify(asBuffer(payload).toString("utf8")));
  }
}

function toSingleLine(json: Uint8Array): Uint8Array | undefined {
  try {
    return writeJson(parseJson(json));
  } catch {
    return undefined;
  }
}

function list(open: string, items: readonly Uint8Array[], close: string): Buffer {
  const comma = Buffer.from(",");
  const parts = items.flatMap((item, i) => (i === 0 ? [item] : [comma, item]));
  return Buffer.concat([Buffer.from(open), ...parts, Buffer.from(close)]);
}
