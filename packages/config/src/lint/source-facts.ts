import { type EndpointPart, factOf, settingOf } from "./subject.ts";

/** `x-mqb-source`: identifies the resource an endpoint uses and how readers can share it. */
export interface SourceFacts {
  /** Fields that together identify the resource, such as a topic or path. */
  readonly named: readonly string[];
  /** Fields that must be equal for all readers. */
  readonly alike?: readonly string[];
  /** Flags that make a reader remove messages that others need. */
  readonly alone?: readonly string[];
  /** Fields that must differ between readers, which otherwise share one position. */
  readonly apart?: readonly string[];
  /** Defaults for the fields in `apart`. */
  readonly otherwise?: Readonly<Record<string, string>>;
  /** Alternative rules for readers that set the field `when`. */
  readonly instead?: SourceFacts & { readonly when: string };
}

export interface NamedSource extends SourceFacts {
  /** Equal for endpoints that use the same resource. */
  readonly key: string;
  /** The name used in messages. */
  readonly shown: string;
}

/** The resource that the endpoint reads or writes. */
export function sourceOf(part: EndpointPart): NamedSource | undefined {
  const facts = factOf<SourceFacts>(part, "source");
  return facts && named(part, facts);
}

/** The resource that the endpoint shares with other readers. */
export function readerSourceOf(part: EndpointPart): NamedSource | undefined {
  const facts = factOf<SourceFacts>(part, "source");
  const isOther = facts?.instead !== undefined && settingOf(part, facts.instead.when) != null;
  return facts && named(part, isOther ? facts.instead! : facts);
}

function named(part: EndpointPart, facts: SourceFacts): NamedSource | undefined {
  const values = facts.named.map((name) => settingOf(part, name) ?? null);
  if (values.every((value) => value === null || value === "-")) return undefined;
  const texts = values.filter((value) => typeof value === "string");
  return { ...facts, key: JSON.stringify([part.name, ...values]), shown: `"${texts.join(" ")}"` };
}
