import { type MessageBatch, type MqbError, type OpenContext, sessionKey } from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import { Destination, type NameValidator } from "./destination.ts";
import { encodePathValue, escapeCharacter, NULL_PATH_VALUE } from "./path-values.ts";
import { Template } from "./template.ts";
import { parseTemplate } from "./token.ts";

/** An encoded `""`. It stands for an empty string that would leave its file or folder without a name. */
const EMPTY_VALUE = "%22%22";
/** Matches every path that has an encoded value, and the paths with a value that only looks like one. */
const LOOKS_ENCODED = new RegExp(`%[0-9A-F]{2}|${NULL_PATH_VALUE}`);
const RESERVED = /[/\\\p{Cc}]/u;
const RESERVED_ON_WINDOWS = /[/\\\p{Cc}:*?"<>|]/u;
const MAX_REMEMBERED_PATHS = 100_000;
/** By path, how its values were written when it was first used. */
const ENCODINGS = sessionKey<Map<string, string>>("encodings of paths");

type Context = Pick<OpenContext, "clock" | "session"> & { readonly target: string };

/** Literal text, or a single token. */
type Part = string | Template;

interface Rendered {
  readonly text: string;
  /** The `formOf` each value. */
  readonly encoding: string;
}

/**
 * A path that may contain `${metadata:…}` and `${payload:…}`. A value is inserted as it is, unless it is null, would leave its
 * path segment, or would make that segment empty or hidden. Such a value is encoded like one of `partition_by`.
 *
 * @throws A `config` error if the template is malformed, or is a constant that is invalid.
 */
export class PathDestination {
  /** The path if it does not depend on the message. */
  readonly constant: string | undefined;
  private readonly text: string;
  private readonly target: string;
  private readonly validate: NameValidator;
  private readonly segments: readonly (readonly Part[])[];
  private readonly reserved: RegExp;
  /** Matches a name that must not come from a value. */
  private readonly hidden: RegExp;
  private readonly encodings: Map<string, string>;

  /**
   * @param kind A `prefix` is the folder of a data set, in which query engines also skip names that start with an underscore.
   * @param validate Checks a path after its values were encoded.
   */
  constructor(text: string, kind: "file" | "prefix", context: Context, validate: NameValidator) {
    this.constant = new Destination(text, context, validate).constant;
    this.text = text;
    this.target = context.target;
    this.validate = validate;
    this.segments = compileSegments(text, context);
    this.reserved = kind === "file" && process.platform === "win32" ? RESERVED_ON_WINDOWS : RESERVED;
    this.hidden = kind === "file" ? /^\./ : /^[._]/;
    this.encodings = context.session.get(ENCODINGS) ?? new Map();
    context.session.set(ENCODINGS, this.encodings);
  }

  /** @throws `REJECTED` if a value is missing, or the path is invalid or belongs to another value. */
  resolve(batch: MessageBatch, index: number): string {
    if (this.constant !== undefined) return this.constant;

    const segments = this.segments.map((parts) => this.renderSegment(parts, batch, index));
    const path = segments.map(({ text }) => text).join("/");
    const problem = this.validate(path);
    if (problem) throw this.rejection(problem);

    if (LOOKS_ENCODED.test(path)) this.claim(path, segments.map(({ encoding }) => encoding).join(""));
    return path;
  }

  private renderSegment(parts: readonly Part[], batch: MessageBatch, index: number): Rendered {
    const values = parts.map((part) => (typeof part === "string" ? part : this.valueOf(part, batch, index)));
    const plain = values.map((value) => value ?? NULL_PATH_VALUE).join("");
    // Encoding the first value gives the segment a visible name.
    let needsName = /^\.{0,2}$/.test(plain) || (typeof parts[0] !== "string" && this.hidden.test(plain));

    let [text, encoding] = ["", ""];
    for (const [at, value] of values.entries()) {
      if (typeof parts[at] === "string") {
        text += value;
        continue;
      }

      const isPlain = value !== null && !needsName && !this.reserved.test(value);
      text += isPlain ? value : this.encode(value, text === "");
      encoding += formOf(value, isPlain);
      needsName = false;
    }
    return { text, encoding };
  }

  private valueOf(token: Template, batch: MessageBatch, index: number): string | null {
    const value = token.resolve(batch, index);
    if (value !== undefined) return value;
    if (token.hasNull(batch, index)) return null;
    // An absent field does not count as null, or a misspelled one would send every message to one file.
    throw token.missingValue(batch, index, this.target, "its destination");
  }

  private encode(value: string | null, startsName: boolean): string {
    if (value === "") return EMPTY_VALUE;

    const encoded = value === null ? NULL_PATH_VALUE : encodePathValue(value);
    if (encoded === undefined) throw this.rejection("a value is not valid Unicode");
    return startsName ? encoded.replace(this.hidden, escapeCharacter) : encoded;
  }

  /** Rejects the later of two values that have the same path, such as `a/b` and `a%2Fb`. */
  private claim(path: string, encoding: string): void {
    const { encodings } = this;
    const first = encodings.get(path);
    if (first === encoding) return;
    if (first !== undefined) {
      const hint = "use partition_by, which encodes every value";
      throw this.rejection("an earlier message has the same path for another value, as with a/b and a%2Fb", hint);
    }

    if (encodings.size === MAX_REMEMBERED_PATHS) encodings.delete(encodings.keys().next().value!);
    encodings.set(path, encoding);
  }

  private rejection(problem: string, hint?: string): MqbError {
    const reason = `cannot resolve the destination "${this.text}": ${problem}`;
    return errors.REJECTED({ target: this.target, reason }, hint === undefined ? {} : { hint });
  }
}

/** One letter for the way in which a value is written. Two values that have the same form and the same text are equal. */
function formOf(value: string | null, isPlain: boolean): string {
  if (isPlain) return "p";
  if (value === null) return "n";
  return value === "" ? "e" : "%";
}

/** Splits a template at the slashes of its literal text. */
function compileSegments(text: string, { clock }: Context): Part[][] {
  const options = { clock, env: process.env, counter: { next: 0 } };
  const segments: Part[][] = [[]];

  for (const piece of parseTemplate(text, process.env)) {
    const parts = typeof piece === "string" ? piece.split("/") : [new Template(piece.written, options)];
    for (const [at, part] of parts.entries()) {
      if (at > 0) segments.push([]);
      if (part !== "") segments.at(-1)!.push(part);
    }
  }
  return segments;
}
