import { annotationOf, type EndpointComponent, settingOf } from "./context.ts";

/** `x-mqb-source`: identifies the resource an endpoint uses and how readers can share it. */
export interface SourceAnnotation {
  /** Fields that together identify the resource, such as a topic or path. */
  readonly identifiedBy: readonly string[];
  /** Fields that must be equal for all readers. */
  readonly mustMatch?: readonly string[];
  /** Flags that make a reader remove messages that others need. */
  readonly exclusive?: readonly string[];
  /** Fields that must differ between readers, which otherwise share one position. */
  readonly mustDiffer?: readonly string[];
  /** Defaults for the fields in `mustDiffer`. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** Alternative rules for readers that set the field `when`. */
  readonly variant?: SourceAnnotation & { readonly when: string };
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
  return annotation && describeSource(component, annotation);
}

/** The resource that the endpoint shares with other readers. */
export function readerSourceOf(component: EndpointComponent): NamedSource | undefined {
  const annotation = annotationOf<SourceAnnotation>(component, "source");
  const isAlternative = annotation?.variant !== undefined && settingOf(component, annotation.variant.when) != null;
  return annotation && describeSource(component, isAlternative ? annotation.variant! : annotation);
}

function describeSource(component: EndpointComponent, annotation: SourceAnnotation): NamedSource | undefined {
  const values = annotation.identifiedBy.map((name) => settingOf(component, name) ?? null);
  if (values.every((value) => value === null || value === "-")) return undefined;
  const strings = values.filter((value) => typeof value === "string");
  return { ...annotation, key: JSON.stringify([component.name, ...values]), label: `"${strings.join(" ")}"` };
}
