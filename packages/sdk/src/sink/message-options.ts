// Output options that set a header or a property of each message, such as `priority: ${payload:priority}`.

import type { Message, MessageBatch, OpenContext } from "@mqb/core/plugin";
import * as z from "zod";
import { errors } from "../errors.ts";
import { Template } from "../template/template.ts";

type Context = Pick<OpenContext, "clock"> & { readonly target: string };

/** The values that a per-message option accepts. `integerFormat` creates the most common one. */
export interface ValueFormat {
  /** A noun phrase for errors, such as `an integer from 0 to 255`. */
  readonly expects: string;
  /**
   * Returns the value to send, or `undefined` if the text is invalid. Called for every message, and for a constant also when
   * the sink opens.
   */
  parse(text: string): string | undefined;
}

/** A property of the system's messages, such as a priority, that the sink reads from metadata. See {@link messageEditor}. */
export interface MessageProperty {
  /** The metadata key from which `toRecord` reads the property. */
  readonly key: string;
  /** Validates the value of the option. Default: any string. */
  readonly format?: ValueFormat;
}

/**
 * Returns a message with its configured headers and properties.
 * @throws `REJECTED` if a value is missing or invalid.
 */
export type MessageEditor = (batch: MessageBatch, index: number) => Message;

const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const TEMPLATE = { "x-mqb-side": "output", "x-mqb-template": "required" } as const;

/**
 * The schema of an optional sink option that is a constant or a template, such as `${payload:priority}`. It converts a number
 * or boolean to a string. Evaluate the option with {@link messageEditor} or {@link MessageOption}.
 *
 * @example
 * z.strictObject({ priority: messageField("The priority of each job, from 0 to 9.") })
 *
 * @param description One or more sentences for `mqb describe`.
 */
export function messageField(description: string) {
  return scalar.nullish().meta({ ...TEMPLATE, description: `${description} Write a constant or a template.` });
}

/**
 * The schema of the optional sink option `headers`: a map from names to constants or templates. {@link messageEditor} applies it.
 *
 * @example
 * z.strictObject({ headers: headersField("Message attributes") })
 *
 * @param what The system's term for headers, which starts the description.
 */
export function headersField(what: string) {
  return z
    .record(z.string().min(1), scalar.meta(TEMPLATE))
    .nullish()
    .meta({
      ...TEMPLATE,
      description: `${what} to set on each message. Each value is a constant or a template.`,
      examples: [{ tenant: "${payload:tenant}" }],
    });
}

/**
 * Accepts the integers from 0 to `max`, inclusive, in decimal digits.
 * @param unit Names the value in errors, such as `a number of seconds`. Default: `an integer`.
 */
export function integerFormat(max: number, unit = "an integer"): ValueFormat {
  return {
    expects: `${unit} from 0 to ${max}`,
    parse: (text) => (/^\d+$/.test(text) && Number(text) <= max ? text : undefined),
  };
}

/**
 * One sink option whose value can depend on the message. Create it when the sink opens, and resolve it in `toRecord`.
 * For a value that the sink also takes from metadata, use {@link messageEditor}.
 *
 * @example
 * const delay = new MessageOption("delay", config.delay ?? "0", context, integerFormat(900, "a number of seconds"));
 * const seconds = Number(delay.resolve(batch, index) ?? 0);
 */
export class MessageOption {
  private readonly name: string;
  private readonly target: string;
  private readonly template: Template;
  private readonly format: ValueFormat | undefined;

  /**
   * @param name The option's name, for errors.
   * @param text The configured constant or template.
   * @param format Validates each value. Default: any string.
   * @throws A `config` error if the template is malformed, or is a constant that `format` rejects.
   */
  constructor(name: string, text: string, { clock, target }: Context, format?: ValueFormat) {
    this.name = name;
    this.target = target;
    this.format = format;
    this.template = new Template(text, { clock, env: process.env, counter: { next: 0 } });
    const { constant } = this.template;
    if (constant === undefined || !format || format.parse(constant) !== undefined) return;
    const hint = "for a field of each message, write ${payload:FIELD} in single quotes";
    throw errors.INVALID_CONFIG({ target, reason: this.invalid(constant) }, { hint });
  }

  /**
   * Returns the value for one message. It is `undefined` if a field of the template is null, or if the option has a format and
   * the value is empty.
   * @throws `MQB_REJECTED` if the message lacks a field or the value is invalid. In `toRecord`, that rejects only this message.
   */
  resolve(batch: MessageBatch, index: number): string | undefined {
    const { template, format, target } = this;
    const text = template.resolve(batch, index);
    if (text === undefined) {
      if (template.hasNull(batch, index)) return undefined;
      throw template.missingValue(batch, index, target, this.name);
    }
    if (!format) return text;
    const value = text === "" ? undefined : format.parse(text);
    if (value === undefined && text !== "") throw errors.REJECTED({ target, reason: this.invalid(text) });
    return value;
  }

  private invalid(text: string): string {
    return `${this.name} must be ${this.format!.expects}, not ${JSON.stringify(text.slice(0, 100))}`;
  }
}

/**
 * Creates the `edit` of a sink's writer. It stores the option `headers`, and the options that `properties` lists, in the
 * metadata of each message before `toRecord` reads it. A null value removes the key, and an invalid one rejects the message.
 *
 * @example
 * edit: messageEditor(context, { priority: { key: "job_priority", format: integerFormat(9) } })
 *
 * @param properties By the name of the option, whose schema is a {@link messageField}.
 * @returns `undefined` if none of the options is set.
 * @throws A `config` error if a template is malformed or a constant is invalid.
 */
export function messageEditor<Name extends string = never>(
  context: Context & {
    readonly config: { readonly headers?: Readonly<Record<string, string>> | null | undefined } & {
      readonly [Option in NoInfer<Name>]?: string | number | null | undefined;
    };
  },
  properties?: Readonly<Record<Name, MessageProperty>>,
): MessageEditor | undefined {
  const { config } = context;
  const options = Object.entries<string>(config.headers ?? {}).map(
    ([key, text]) => [key, new MessageOption(`headers.${key}`, text, context)] as const,
  );
  for (const [name, { key, format }] of Object.entries<MessageProperty>(properties ?? {})) {
    const text = config[name as Name];
    if (text != null) options.push([key, new MessageOption(name, String(text), context, format)]);
  }
  if (options.length === 0) return undefined;
  return (batch, index) =>
    batch.at(index).with({ metadata: options.map(([key, option]) => [key, option.resolve(batch, index)] as const) });
}
