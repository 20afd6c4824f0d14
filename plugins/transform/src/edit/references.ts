/** Tells the route which fields and metadata `edit` reads and writes. */
import type { JsonPath } from "@mqb/json";
import {
  type CheckContext,
  isTemplate,
  type MessageEffects,
  type MessagePart,
  type OpenContext,
  templateParts,
} from "@mqb/sdk";
import {
  declareFieldUses,
  expressionsOf,
  type FieldReference,
  FieldWatch,
  payloadPart,
  templateReferences,
} from "@mqb/sdk/unstable";
import { EACH, exactPath, parsePattern } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";
import { FIELD_EXPRESSION } from "./setters.ts";

/** The items of an array in which a copy looks for the field of a path with `[*]`. */
const INSPECTED_ITEMS = 8;

export function onlyExpects({ expect, mask_keep_last: _count, ...changes }: EditSettings): boolean {
  return expect.length > 0 && Object.values(changes).every((value) => Object.keys(value ?? {}).length === 0);
}

export function effects({ wrap, rename, set, compute, metadata }: EditSettings, context: CheckContext): MessageEffects {
  const origins = new Map(Object.entries(rename).map(([from, to]) => [payloadPart([to]), payloadPart([from])]));
  if (wrap != null) origins.set(payloadPart([rename[wrap] ?? wrap]), "payload");
  const reads = (template: string): MessagePart[] => templateParts(template).map((part) => origins.get(part) ?? part);
  const writes: { [Part in MessagePart]?: MessagePart[] } = wrap == null ? {} : { payload: ["payload"] };
  for (const [part, origin] of origins) writes[part] = [origin];
  for (const [text, value] of Object.entries(set)) {
    // A nested path keeps the other members of its top-level field.
    const path = exactPath(text);
    const part = payloadPart(path);
    writes[part] = [
      ...(writes[part] ?? (path.length > 1 ? [part] : [])),
      ...(typeof value === "string" ? reads(value) : []),
    ];
  }
  const beforeCompute = { ...writes };
  for (const [text, source] of Object.entries(compute)) {
    const parts = expressionsOf(context).reads(source, FIELD_EXPRESSION);
    writes[payloadPart(exactPath(text))] = ["payload", ...parts.flatMap((part) => beforeCompute[part] ?? part)];
  }
  for (const [key, value] of Object.entries(metadata))
    if (value !== null) writes[`metadata:${key}`] = reads(String(value));
  // A field that would be null in every message is a mistake. A filter such as `default` handles the missing value.
  const templates = Object.values(set).filter((value) => typeof value === "string" && !value.includes("|"));
  return {
    writes,
    isPure: true,
    requires: templates.flatMap((value) => reads(String(value))).filter((part) => part.startsWith("metadata:")),
  };
}

export function watchFields(settings: EditSettings, context: OpenContext): FieldWatch {
  const references = referencesOf(settings, context);
  const hidden = hiddenColumnsOf(settings, context);
  declareFieldUses(context, {
    reads: Object.values(settings.compute).flatMap(
      (source) => expressionsOf(context).evaluator(source, FIELD_EXPRESSION).references ?? [],
    ),
    texts: [...settings.hash, ...settings.mask].map((name) => String(parsePattern(name)[0])),
    renames: settings.rename,
  });
  return FieldWatch.of(onlyExpects(settings) ? "the target" : "edit", references, context, hidden);
}

/** The top-level fields of a received message that `hash`, `mask` and `remove` apply to. */
function hiddenColumnsOf(settings: EditSettings, context: OpenContext): FieldReference[] {
  const { wrap, rename, set, compute, hash, mask, remove } = settings;
  if (wrap != null) return [];

  const assigned = Object.keys({ ...set, ...compute }).map((text) => exactPath(text)[0]);
  const read = [
    ...Object.values(set).flatMap((value) => (typeof value === "string" ? templateParts(value) : [])),
    ...Object.values(compute).flatMap((source) => expressionsOf(context).reads(source, FIELD_EXPRESSION)),
  ];

  return [...hash, ...mask, ...remove].flatMap((name) => {
    const [column] = parsePattern(name);
    if (typeof column !== "string") return [];

    // A field that already has the name is hidden too, unless the step renames it.
    const oldNames = Object.keys(rename).filter((from) => rename[from] === column);
    const received = Object.hasOwn(rename, column) && oldNames.length > 0 ? oldNames : [...oldNames, column];
    // The source need not have a field that the step creates from others.
    const isOptional = assigned.includes(column) && !read.includes(payloadPart([column]));
    return [{ name, paths: received.map((field) => [field]), isOptional }];
  });
}

/** The fields and metadata keys that the settings expect in a received message. */
function referencesOf(settings: EditSettings, context: OpenContext): FieldReference[] {
  const { routeInput } = context;
  const { wrap, rename, set, compute, metadata } = settings;
  const assigned = Object.keys({ ...set, ...compute }).map((text) => exactPath(text)[0]);
  const setFields = Object.keys(set).map((text) => exactPath(text)[0]);
  const named = (texts: readonly string[]): FieldReference[] =>
    texts.flatMap((name) => {
      const pattern = parsePattern(name);
      const length = pattern.includes(EACH) ? INSPECTED_ITEMS : 1;
      const paths = Array.from({ length }, (_, item) => pattern.map((step) => (step === EACH ? item : step)));
      return assigned.includes(pattern[0] as string) ? [] : [{ name, paths }];
    });
  const templates = [...Object.values(set), ...Object.values(metadata)].filter((value) => typeof value === "string");
  // A change stream may start with deletes, or with the rows of another table.
  const isUniform = !routeInput?.changes;
  const consumes =
    isUniform &&
    routeInput?.advances === true &&
    routeInput.redelivery === "durable" &&
    !context.fieldChecks?.atEnd?.onlyTypos;
  const read = [
    ...named([...settings.hash, ...settings.mask]).map((one) => ({ ...one, isUrgent: isUniform })),
    ...[...named(settings.keep), ...templates.flatMap(templateReferences)].map((one) => ({
      ...one,
      isUrgent: consumes,
    })),
    ...Object.values(compute)
      .flatMap((source) => expressionsOf(context).evaluator(source, FIELD_EXPRESSION).references ?? [])
      .filter(({ paths }) => !paths.some(([name]) => setFields.includes(name)))
      .map((one) => ({ ...one, isUrgent: consumes && !one.isOptional })),
    ...named(settings.remove),
    ...named(Object.keys(settings.epoch)),
    ...settings.expect.flatMap(templateReferences),
    ...named(settings.expect.filter((text) => !isTemplate(text))).map((path) => ({ ...path, isOptional: true })),
  ];
  const oldNames = new Map<unknown, string>(Object.entries(rename).map(([from, to]) => [to, from]));
  const beforeRename = (path: JsonPath): JsonPath => path.map((step, at) => (at === 0 && oldNames.get(step)) || step);
  const all: FieldReference[] = [
    ...Object.keys(rename).map((name) => ({ name, paths: [[name]], newName: rename[name] })),
    ...read.map((one) => ({ ...one, paths: one.paths.map(beforeRename) })),
  ];
  const received = all.filter(({ key, paths }) => key !== undefined || paths.every(([name]) => name !== wrap));
  // A route only warns, so it need not wait for a sparse field.
  return context.fieldChecks?.atEnd ? received : received.map((one) => ({ ...one, isUrgent: !one.isOptional }));
}
