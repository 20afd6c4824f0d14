import { batchOf, type Message } from "@mqb/sdk";
import type { Evaluator, ExpressionOptions } from "@mqb/sdk/unstable";
import { compileWriter } from "./compile/compile.ts";
import { Fields } from "./compile/fields.ts";
import { Frame } from "./compile/frame.ts";
import { writeValue } from "./compile/output.ts";
import { distinguishedFields } from "./distinct.ts";
import { isUnreadableValue } from "./errors.ts";
import { MessageSource } from "./message-source.ts";
import { shapeOf } from "./shape.ts";
import { parseExpression } from "./syntax/parser.ts";
import { toJson, type Value } from "./value.ts";

/** Compiles a computation on messages. Throws `config` errors. */
export function compileEvaluator(source: string, options: ExpressionOptions = {}): Required<Evaluator> {
  const fields = new Fields();
  const tree = parseExpression(source, options);
  const { code, writer } = compileWriter(tree, {
    ...options,
    source,
    fields,
    variables: new Set(),
  });
  // The payload must be an object, even if the expression does not read it.
  const messages = new MessageSource(fields);
  const frame = new Frame(messages);
  const required = fields.referenced.flatMap(({ paths, isOptional }) =>
    isOptional ? [] : paths.map((path) => fields.slot(path)),
  );
  const compute = (): Value => {
    frame.reset();
    try {
      return code(frame);
    } catch (error) {
      // As in SQL, an operation on null yields null.
      const mayBeNull = options.isField && !isUnreadableValue(error);
      if (mayBeNull && required.some((slot) => messages.field(slot) === null)) return null;
      throw error;
    }
  };
  return {
    fields: fields.paths.map(([name]) => String(name)),
    references: fields.referenced,
    distinguishes: distinguishedFields(tree),
    evaluate(message: Message): Uint8Array {
      messages.begin(batchOf([message]));
      messages.select(0);
      return Buffer.from(toJson(compute()));
    },
    shape: () => shapeOf(source, options),
    begin: (batch) => messages.begin(batch),
    write(index, into) {
      messages.select(index);
      const mark = into.length;
      frame.reset();
      try {
        writer(frame, messages, into);
      } catch {
        // The writer evaluates in a different order; fall back to the closures for the first error in source order.
        into.length = mark;
        writeValue(compute(), into);
      }
    },
  };
}
