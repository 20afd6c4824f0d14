import { annotationOf, type EndpointComponent, settingOf } from "./context.ts";

/** `x-mqb-source`: identifies the resource an endpoint uses and how readers can share it. */
export interface SourceAnnotation {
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
  readonly instead?: SourceAnnotation & { readonly when: string };
}

export interface NamedSource extends SourceAnnotation {
  /** Equal for endpoints that use the same resource. */
  readonly key: string;
  /** The name used in messages. */
  readonly label: string;
}

/** The resource that the endpoint reads or writes. */
export function sourceOf(component: EndpointComponent): NamedSource | undefined {
  const annotation = annotationOf<SourceAnnotation>(component, "source");
  return annotation && named(component, annotation);
}

/** The resource that the endpoint shares with other readers. */
export function readerSourceOf(component: EndpointComponent): NamedSource | undefined {
  const annotation = annotationOf<SourceAnnotation>(component, "source");
  const isAlternative = annotation?.instead !== undefined && settingOf(component, annotation.instead.when) != null;
  return annotation && named(component, isAlternative ? annotation.instead! : annotation);
}

function named(component: EndpointComponent, annotation: SourceAnnotation): NamedSource | undefined {
  const values = annotation.named.map((name) => settingOf(component, name) ?? null);
  if (values.every((value) => value === null || value === "-")) return undefined;
  const strings = values.filter((value) => typeof value === "string");
  return { ...annotation, key: JSON.stringify([component.name, ...values]), label: `"${strings.join(" ")}"` };
}
