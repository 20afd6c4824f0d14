import { batchOf } from "@mqb/sdk";
import type { ExpressionOptions, ObjectMember, ObjectShape } from "@mqb/sdk/unstable";
import { compile } from "./compile/compile.ts";
import { chainOf, Fields } from "./compile/fields.ts";
import { Frame } from "./compile/frame.ts";
import { distinguishedFields } from "./distinct.ts";
import { MessageSource } from "./message-source.ts";
import { parseExpression } from "./syntax/parser.ts";
import type { Node } from "./syntax/tree.ts";
import { toJson } from "./value.ts";

/** Analyzes `{…}`, `$root` and `merge([$root, {…}])`. Returns `undefined` for any other expression. */
export function shapeOf(source: string, options: ExpressionOptions): ObjectShape | undefined {
  const tree = parseExpression(source, options);
  const [list] = tree.type === "call" && tree.name === "merge" ? tree.inputs : [];
  const parts = list?.type === "list" ? list.items : [tree];
  const keepsPayload = parts[0]?.type === "name" && parts[0].name === "$root";

  const members = new Map<string, ObjectMember>();
  for (const part of keepsPayload ? parts.slice(1) : parts) {
    if (part.type !== "object") return undefined;
    for (const [key, value] of part.members) {
      if (key.type !== "literal" || typeof key.value !== "string") return undefined;
      members.set(key.value, compileMember(value, source, options));
    }
  }
  return { keepsPayload, members };
}

function compileMember(node: Node, source: string, options: ExpressionOptions): ObjectMember {
  const fields = new Fields();
  const code = compile(node, { ...options, source, fields, variables: new Set() });
  const messages = new MessageSource(fields);
  const frame = new Frame(messages);

  return {
    fields: fields.readsRoot ? undefined : fields.paths.map(([name]) => String(name)),
    copies: chainOf(node) && fields.paths.length === 1 ? fields.paths[0] : undefined,
    distinguishes: distinguishedFields(node),
    evaluate(message) {
      messages.begin(batchOf([message]));
      messages.select(0);
      frame.reset();
      return Buffer.from(toJson(code(frame)));
    },
  };
}
