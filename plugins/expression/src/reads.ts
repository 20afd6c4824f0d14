import type { MessagePart } from "@mqb/sdk";
import type { ExpressionOptions } from "@mqb/sdk/unstable";
import { compile } from "./compile/compile.ts";
import { chainOf, Fields } from "./compile/fields.ts";
import { zoneOfName } from "./dates/create.ts";
import { parseExpression } from "./syntax/parser.ts";
import type { MemberNode, Node } from "./syntax/tree.ts";

const CLOCK_METHODS = new Set(["isToday", "isYesterday", "isTomorrow"]);

/**
 * Returns the parts of a message that an expression reads.
 * @throws A `config` error.
 */
export function partsRead(source: string, options: ExpressionOptions = {}): MessagePart[] {
  // `a = 1` reads `a` if it is a comparison, so assume that it is.
  const tree = parseExpression(source, { ...options, isField: true });
  const fields = new Fields();
  compile(tree, { ...options, source, fields, variables: new Set() });
  const parts: MessagePart[] = fields.readsRoot || fields.paths.length > 0 ? ["payload"] : [];
  for (const [name] of fields.paths) parts.push(`payload:${name}`);
  for (const node of nodesIn(tree)) {
    if (isGenerated(node)) parts.push("generated");
    if (node.type === "name" && node.name === "meta") parts.push("metadata");
    const chain = chainOf(node);
    if (chain?.name === "meta" && chain.path.length > 0) parts.push(`metadata:${chain.path.join(".")}`);
  }
  for (const { key } of fields.referenced) if (key !== undefined) parts.push(`metadata:${key}`);
  return [...new Set(parts)];
}

/**
 * Returns the expression with another key in each `meta.KEY` for which `rename` returns one. The rest keeps its spelling.
 * @throws A `config` error.
 */
export function renameMetadata(source: string, rename: (key: string) => string | undefined): string {
  const members = nodesIn(parseExpression(source, { lenient: true, isField: true })).filter(
    (node) => node.type === "member",
  );

  // `meta.mqtt.topic` names one key, so its part `meta.mqtt` names none. `BETWEEN` has its operand twice in the tree.
  const parts = new Set(members.map((member) => member.of));
  const chains = [...new Set(members)].filter((member) => !parts.has(member));

  // From right to left, so that the remaining offsets stay valid.
  let renamed = source;
  for (const member of chains.sort((left, right) => right.at - left.at)) {
    const chain = chainOf(member);
    const key = chain?.name === "meta" ? rename(chain.path.join(".")) : undefined;
    if (key !== undefined) renamed = `${renamed.slice(0, firstStep(member).at)}["${key}"]${renamed.slice(member.end)}`;
  }
  return renamed;
}

function firstStep(member: MemberNode): MemberNode {
  return member.of.type === "member" ? firstStep(member.of) : member;
}

function isGenerated(node: Node): boolean {
  if (node.type === "method")
    return CLOCK_METHODS.has(node.name) || (node.inputs.some(isZoneLiteral) && node.name !== "tz");
  if (node.type !== "call") return false;
  const [first] = node.inputs;
  return node.name === "rand" || (/^(?:d|now)$/i.test(node.name) && (first === undefined || isZoneLiteral(first)));
}

/** Where a date is expected, the name of a zone means the current time there. */
function isZoneLiteral(node: Node): boolean {
  return node.type === "literal" && typeof node.value === "string" && zoneOfName(node.value) !== undefined;
}

function nodesIn(value: unknown): Node[] {
  if (typeof value !== "object" || value === null) return [];
  const nested = Object.values(value).flatMap(nodesIn);
  return "type" in value ? [value as Node, ...nested] : nested;
}
