import type { MessageBatch, OpenContext } from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import { Template } from "./template.ts";

/** Returns why a name is invalid for the target system, or `undefined` if it is valid. */
export type NameValidator = (name: string) => string | undefined;

/**
 * A topic, routing key, stream or table name that may contain `${metadata:…}` and `${payload:…}`. Annotate its field
 * with `"x-mqb-template": "required"`.
 *
 * @example
 * const topic = new Destination(config.topic, context, (name) => (name.includes("#") ? "it has a wildcard" : undefined));
 * const toRecord = (batch, index) => ({ topic: topic.resolve(batch, index), payload: batch.payload(index) });
 *
 * @throws A `config` error if the template is malformed, or is a constant that is invalid.
 */
export class Destination {
  /** The name if it does not depend on the message. */
  readonly constant: string | undefined;
  private readonly text: string;
  private readonly target: string;
  private readonly template: Template;
  private readonly validate: NameValidator;

  constructor(
    text: string,
    context: Pick<OpenContext, "clock"> & { readonly target: string },
    validate: NameValidator,
  ) {
    this.text = text;
    this.target = context.target;
    this.validate = validate;
    this.template = new Template(text, { clock: context.clock, env: process.env, counter: { next: 0 } });
    this.constant = this.template.constant;
    const problem = this.constant === undefined ? undefined : validate(this.constant);
    if (problem) throw errors.INVALID_CONFIG({ target: this.target, reason: `"${text}" is invalid: ${problem}` });
  }

  /** @throws `REJECTED` if a value is missing from the message or the resulting name is invalid. */
  resolve(batch: MessageBatch, index: number): string {
    if (this.constant !== undefined) return this.constant;
    const name = this.template.resolve(batch, index);
    if (name === undefined) throw this.template.missingValue(batch, index, this.target, "its destination");

    const problem = this.validate(name);
    if (!problem) return name;
    throw errors.REJECTED({ target: this.target, reason: `cannot resolve the destination "${this.text}": ${problem}` });
  }
}
