import { annotationOf, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem, type RouteProblem } from "./lint.ts";

/** `x-mqb-source`: identifies the resource an endpoint uses and how readers can share it. */
interface SourceAnnotation {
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

interface NamedSource extends SourceAnnotation {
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
function readerSourceOf(component: EndpointComponent): NamedSource | undefined {
  const annotation = annotationOf<SourceAnnotation>(component, "source");
  const isAlternative = annotation?.variant !== undefined && settingOf(component, annotation.variant.when) != null;
  return annotation && describeSource(component, isAlternative ? annotation.variant! : annotation);
}

function describeSource(component: EndpointComponent, annotation: SourceAnnotation): NamedSource | undefined {
  const values = annotation.identifiedBy.map((name) => settingOf(component, name) ?? null);
  if (values.every((value) => value === null || value === "-")) return undefined;
  const strings = values.filter((value) => typeof value === "string");
  return { ...annotation, key: JSON.stringify([component.endpoint.type, ...values]), label: `"${strings.join(" ")}"` };
}

interface Reader {
  readonly route: string;
  readonly component: EndpointComponent;
  readonly source: NamedSource;
}

/** Reports routes that read the same source in incompatible ways. */
export function sharedSource(routes: readonly LintContext[]): RouteProblem[] {
  const readers = routes.flatMap(({ name, endpoints }) =>
    endpoints.flatMap((component): Reader[] => {
      const source = component.side === "input" ? readerSourceOf(component) : undefined;
      return source ? [{ route: name, component, source }] : [];
    }),
  );
  const before = new Map<string, Reader[]>();
  return readers.flatMap((reader) => {
    const others = before.get(reader.source.key) ?? [];
    const found = others.flatMap((other) => [
      ...incompatibleModes(reader, other),
      ...destructiveReads(reader, other),
      ...sharedPositions(reader, other),
    ]);
    before.set(reader.source.key, others);
    others.push(reader);
    return found;
  });
}

function incompatibleModes({ route, component, source }: Reader, other: Reader): RouteProblem[] {
  return (source.mustMatch ?? [])
    .filter((field) => settingOf(component, field) !== settingOf(other.component, field))
    .map((field) => {
      const [on, off] = settingOf(component, field) === true ? [route, other.route] : [other.route, route];
      const message = `${source.label} of "${component.name}" is read with ${field} by route "${on}" and as a queue by route "${off}": the two modes are incompatible`;
      const path = component.path;
      return { route, problem: problem("error", "MQB_LINT_MODES", path, message, `set ${field} on both, or on none`) };
    });
}

function destructiveReads(reader: Reader, other: Reader): RouteProblem[] {
  return (reader.source.exclusive ?? []).flatMap((field) => {
    const remover = [reader, other].find((item) => settingOf(item.component, field) === true);
    if (!remover) return [];
    const { route, component, source } = reader;
    const affected = remover === reader ? other : reader;
    const message = `${source.label} of "${component.name}" is read by routes "${remover.route}" and "${affected.route}", and with ${field} "${remover.route}" removes messages that the other has not read yet`;
    return [{ route, problem: problem("warning", "MQB_LINT_SHARED_SOURCE", component.path, message) }];
  });
}

function sharedPositions({ route, component, source }: Reader, other: Reader): RouteProblem[] {
  return (source.mustDiffer ?? []).flatMap((field) => {
    const [value, others] = [component, other.component].map(
      (item) => settingOf(item, field) ?? source.defaults?.[field],
    );
    if (typeof value !== "string" || value !== others) return [];

    // A written name may be meant to divide the messages. A snapshot does not use the default one.
    const isDefault = [component, other.component].some((item) => settingOf(item, field) == null);
    if (isDefault && [component, other.component].some(({ endpoint }) => !endpoint.input?.advances)) return [];

    const message = `routes "${other.route}" and "${route}" read ${source.label} of "${component.name}" with one ${field}: they share one position, so each misses the messages that the other reads`;
    const hint = `give each a ${field} of its own`;
    const level = isDefault ? "error" : "warning";
    return [{ route, problem: problem(level, "MQB_LINT_SHARED_SOURCE", [...component.path, field], message, hint) }];
  });
}
