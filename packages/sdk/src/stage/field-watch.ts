import {
  type FieldReference,
  type MaybePromise,
  type MessageBatch,
  type MqbError,
  nearest,
  type OpenContext,
  sessionKey,
  type TableDescription,
} from "@mqb/core/plugin";
import { compileBatchFields, FieldKind, formatPath, isJsonObject, type JsonValue, peekJson } from "@mqb/json";
import { CHANGE_METADATA } from "../tables/changes/change-event.ts";
import { fieldErrors } from "../errors.ts";
import { findBitColumn } from "./bit-columns.ts";
import { findDeviatingFile } from "./file-headers.ts";
import { HiddenColumns, type MissingColumn } from "../tables/changes/hidden-columns.ts";
import { routeKey } from "../state/route-key.ts";
import { parseTemplate } from "../template/token.ts";

/** The messages from which the names of existing fields are collected. */
const SAMPLE_SIZE = 100;
const MAX_NAMES = 1000;
const MAX_LISTED = 30;
const MAX_DEPTH = 4;
/** In shorter names, one different character is no sign of a typo. */
const MIN_TYPO_LENGTH = 4;
/** Senders choose names, so only plain ones are quoted. */
const PLAIN_NAME = /^[^\p{C}"]{1,100}$/u;
const FILE_PATH = "mqb.src.file_path";
const WATCH = sessionKey<FieldWatch>("field watch");
/** By the path of their component. */
const MIRROR_WATCHES = routeKey("@mqb/sdk field watches of a mirror", () => new Map<string, FieldWatch>());
const OPEN_WATCHES = routeKey("@mqb/sdk open field watches", () => new Set<FieldWatch>());

/** The fields and metadata keys that a template reads. */
export function templateReferences(template: string): FieldReference[] {
  return parseTemplate(template, process.env).flatMap((segment): FieldReference[] => {
    const source = typeof segment === "string" ? undefined : segment.source;
    if (source?.from === "metadata") return [{ name: `\${metadata:${source.key}}`, paths: [], key: source.key }];
    if (source?.from !== "payload") return [];
    const indexed = source.path.map((step) => (/^\d{1,9}$/.test(step) ? Number(step) : step));
    return [{ name: source.path.join("."), paths: [source.path, indexed] }];
  });
}

/** Whether a description names every top-level field that a message can have. */
export function listsAllFields({ partial, isComplete, columns, fields }: TableDescription): boolean {
  // A CSV file may have no header yet.
  return (!partial || isComplete === true) && (fields ?? columns).length > 0;
}

/**
 * Detects the fields that a component names and no message has. A missing field is null, so a typo is otherwise silent.
 *
 * A reference stays in `unseen` until one message has it; when none is left, `inspect` costs nothing. A route warns once. With
 * `FieldChecks.atEnd` the route fails instead: before the first batch is processed if that shows a typo, or else at its end,
 * because the field may be sparse. The watch outlives reconnects.
 *
 * If the input describes its columns, `checkColumns` fails the route before it reads, for the names that `FieldChecks.columns`
 * selects. It checks the columns that a step hides again whenever the rows suggest a new description, and the header of each
 * file that arrives in a followed folder.
 */
export class FieldWatch {
  private readonly subject: string;
  private context: OpenContext;
  private readonly references: readonly FieldReference[];
  private readonly fields = new Set<string>();
  private readonly keys = new Set<string>();
  private unseen: readonly FieldReference[];
  /** The top-level fields of each table of a mirror at its start. Set only if all columns are required. */
  private mirroredFields: ReadonlyMap<string | undefined, readonly string[]> | undefined;
  private hidden: HiddenColumns | undefined;
  /** Whether the input can gain files whose headers are still to be checked. */
  private followsFiles = false;
  /** Like `failure`, but a new connection checks the columns again. */
  private columnFailure: MqbError | undefined;
  private count = 0;
  private hasWarned = false;
  /** Fails the batches that were already in flight too. */
  private failure: MqbError | undefined;

  /**
   * @param subject The component in a sentence, such as `the filter`.
   * @param hidden The top-level fields that it hashes, masks or removes, as a whole or in part.
   */
  static of(
    subject: string,
    references: readonly FieldReference[],
    context: OpenContext,
    hidden: readonly FieldReference[] = [],
  ): FieldWatch {
    const watch = context.session.ensure(WATCH, () => new FieldWatch(subject, references, context));
    OPEN_WATCHES.of(context).add(watch);
    const { fieldChecks, routeInput, storesDeadLetters } = context;
    const { extendedJson, isPipe, mirrors, originKeys } = routeInput ?? {};

    // The description of a collection is only a sample of its documents.
    const checksHidden = hidden.length > 0 && fieldChecks !== undefined && !extendedJson && !storesDeadLetters;
    watch.context = context;
    watch.hidden = checksHidden ? new HiddenColumns(hidden, context) : undefined;
    watch.columnFailure = undefined;

    const checksAll = fieldChecks?.columns === "all" && references.length > 0 && !storesDeadLetters;
    // The header of a pipe may not have arrived.
    if (isPipe || !(checksAll || checksHidden)) return watch;

    watch.followsFiles = checksAll && context.drain === undefined && originKeys?.includes(FILE_PATH) === true;
    fieldChecks?.atStart.add(async () => {
      const tables = await context.tables.describeInput();
      const bits = findBitColumn(tables, references);
      if (bits !== undefined) return fieldErrors.NOT_NUMERIC({ subject, name: bits });

      // A mirror begins with the tables as they are now, and replaces each of them long before the route ends.
      if (checksAll && mirrors) {
        watch.mirroredFields = new Map(tables.map((table) => [table.name, fieldsOf(table)]));
        MIRROR_WATCHES.of(context).set(context.path, watch);
      }
      return await watch.checkColumns(tables, checksAll ? watch.unseen : []);
    });
    return watch;
  }

  /**
   * Call it before a mirror replaces rows that it has not written, once the steps have seen every row of the source table.
   * @param table The source table, as in `mqb.change.table`.
   * @throws A `config` error, only if all columns are required, if no row had a field that this table should have.
   */
  static checkTable(table: string, context: Pick<OpenContext, "local" | "route">): void {
    for (const watch of MIRROR_WATCHES.of(context).values()) {
      const error = watch.errorFor(watch.unseen.filter((reference) => watch.isExpectedIn(table, reference)));
      if (error) throw error;
    }
  }

  /** Whether an open component of the route, with this subject, already watches the field. */
  static covers(subject: string, { name }: FieldReference, context: Pick<OpenContext, "local" | "route">): boolean {
    return [...OPEN_WATCHES.of(context)].some(
      (watch) => watch.subject === subject && watch.references.some((reference) => reference.name === name),
    );
  }

  private constructor(subject: string, references: readonly FieldReference[], context: OpenContext) {
    this.subject = subject;
    this.context = context;
    this.references = references;
    this.unseen = references;
    context.fieldChecks?.atEnd?.checks.add(() => this.errorFor(this.unseen.filter((one) => this.isRequired(one))));
  }

  /**
   * Call it before `inspect`. Returns a promise only if it has to ask the input for its description.
   * @throws A `config` error if a row might have a named column under another name.
   */
  checkDescription(batch: MessageBatch): MaybePromise<void> {
    if (this.columnFailure) throw this.columnFailure;
    return this.followsFiles ? this.checkNewFiles().then(() => this.checkHidden(batch)) : this.checkHidden(batch);
  }

  /** @throws A `config` error, only with `FieldChecks.atEnd`. */
  inspect(batch: MessageBatch): void {
    if (this.failure) throw this.failure;
    if (this.unseen.length === 0) return;
    const isFirst = this.count === 0;
    this.unseen = this.unseen.filter((reference) => !occursIn(batch, reference));
    if (this.unseen.length > 0) this.sample(batch);
    const { fieldChecks, drain } = this.context;
    const evident = isFirst ? this.unseen.filter((one) => one.isUrgent || this.isTypo(one)) : [];
    this.failure = fieldChecks?.atEnd && this.errorFor(evident);
    if (this.failure) throw this.failure;
    const isDue = !drain && (fieldChecks?.atEnd !== undefined || this.count >= SAMPLE_SIZE);
    if (isDue || evident.length > 0) this.warn(this.unseen);
  }

  /** Call it when the component closes. */
  close(): void {
    OPEN_WATCHES.of(this.context).delete(this);
    const { drain, fieldChecks } = this.context;
    if (drain) this.warn(this.unseen.filter((one) => !fieldChecks?.atEnd || !this.isRequired(one)));
  }

  private async checkNewFiles(): Promise<void> {
    const tables = await this.context.tables.describeInput();
    // Other formats have no header.
    this.followsFiles = tables.some(listsAllFields);
    this.failWith(this.checkHeaders(tables));
  }

  private checkHeaders(tables: readonly TableDescription[]): MqbError | undefined {
    const { columns } = this.context.fieldChecks ?? {};
    const references = columns === "all" ? this.references : columns === "hidden" && this.hidden?.columns;
    const headers = tables[0]?.headers;
    const found = references && headers && findDeviatingFile(headers, references);
    if (!found) return undefined;

    const { file, reference, other, isRelated } = found;
    const missing = { subject: this.subject, name: String(reference.paths[0]![0]), file };
    return isRelated ? fieldErrors.NOT_IN_FILE({ ...missing, other }) : fieldErrors.UNRELATED_FILE(missing);
  }

  private checkHidden(batch: MessageBatch): MaybePromise<void> {
    const { hidden } = this;
    if (!hidden) return;

    const undescribed = hidden.undescribedIn(batch);
    if (undescribed.size === 0) return this.checkRows(batch, hidden);
    return this.describeAgain().then(() => {
      hidden.markAsked(undescribed);
      return this.checkRows(batch, hidden);
    });
  }

  private checkRows(batch: MessageBatch, hidden: HiddenColumns): MaybePromise<void> {
    const mismatches = hidden.mismatchesIn(batch);
    if (mismatches.length === 0) return;

    return this.describeAgain().then(() => {
      for (const mismatch of mismatches) {
        const field = hidden.replacementIn(mismatch);
        if (field === undefined) continue;

        const row = `a row of ${mismatch.table || "the source"}`;
        const other = PLAIN_NAME.test(field) ? `"${field}"` : "another field";
        this.failWith(this.missingError([mismatch], `but ${row} has ${other} instead`));
      }
    });
  }

  private async describeAgain(): Promise<void> {
    const tables = await this.context.tables.describeInput();
    this.failWith(await this.checkColumns(tables, []));
  }

  private failWith(error: MqbError | undefined): void {
    this.columnFailure ??= error;
    if (this.columnFailure) throw this.columnFailure;
  }

  /** Returns an error if a hidden column has left a table, or if no table has a hidden column or one of `required`. */
  private async checkColumns(
    tables: readonly TableDescription[],
    required: readonly FieldReference[],
  ): Promise<MqbError | undefined> {
    const allowsMissing = this.context.fieldChecks?.columns === "none";
    const listed = tables
      .map((table) => ({ name: table.name, fields: fieldsOf(table), isComplete: listsAllFields(table) }))
      .filter(({ fields }) => fields.length > 0);

    const left = (await this.hidden?.update(listed, allowsMissing)) ?? [];
    if (left.length > 0) {
      const owners = new Set(left.map(({ table }) => table || "the source"));
      return this.missingError(left, `which is no longer in ${list(owners)}`);
    }
    if (allowsMissing || tables.length === 0 || !tables.every(listsAllFields)) return undefined;

    const names = tables.flatMap(fieldsOf);
    const isAbsent = ([first]: FieldReference["paths"][number]): boolean =>
      typeof first === "string" && !names.includes(first);
    const isInNoTable = ({ key, isOptional, paths }: FieldReference): boolean =>
      !key && !isOptional && paths.length > 0 && paths.every(isAbsent);
    const absentHidden = this.hidden?.columns.filter(isInNoTable) ?? [];
    const absent = absentHidden.length > 0 ? absentHidden : required.filter(isInNoTable);
    if (absent.length === 0) return this.checkHeaders(tables);

    for (const name of names) addName(this.fields, name);
    const problem = `${this.naming(absent)}, which the source does not have; fields: ${list(this.fields)}`;
    return absentHidden.length > 0 ? fieldErrors.NOT_HIDDEN({ problem }) : fieldErrors.UNKNOWN({ problem });
  }

  /** Only warns, and returns `undefined`, if missing fields are allowed. */
  private missingError(missing: readonly MissingColumn[], clause: string): MqbError | undefined {
    const names = new Set(missing.map(({ column }) => `"${column.name}"`));
    const problem = `${this.subject} names ${[...names].join(" and ")}, ${clause}`;
    if (this.context.fieldChecks?.columns !== "none") return fieldErrors.NOT_HIDDEN({ problem });

    if (!this.hasWarned) this.context.log.warn(problem);
    this.hasWarned = true;
    return undefined;
  }

  /** A column that any table lists exists, and a path into the column of another table may occur when that is read. */
  private isExpectedIn(table: string, reference: FieldReference): boolean {
    if (reference.isOptional) return false;

    const ownFields = this.mirroredFields?.get(table) ?? [];
    const allFields = [...(this.mirroredFields?.values() ?? [])].flat();
    return !reference.paths.some(
      ([first, ...nested]) =>
        typeof first === "string" && allFields.includes(first) && (nested.length === 0 || !ownFields.includes(first)),
    );
  }

  private isRequired(reference: FieldReference): boolean {
    return !(reference.isOptional || this.context.fieldChecks?.atEnd?.onlyTypos) || this.isTypo(reference);
  }

  private warn(references: readonly FieldReference[]): void {
    const problem = this.hasWarned ? undefined : this.explain(references);
    if (problem === undefined) return;
    const { log, fieldChecks } = this.context;
    this.hasWarned = true;
    log.warn(problem);
    if (!fieldChecks?.atEnd && !this.mirroredFields) this.unseen = [];
  }

  private errorFor(references: readonly FieldReference[]): MqbError | undefined {
    const problem = this.explain(references);
    return problem === undefined ? undefined : fieldErrors.UNKNOWN({ problem });
  }

  private sample(batch: MessageBatch): void {
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      // A tombstone has no fields, and a delete may have only its key.
      const operation = batch.metadata(index).get(CHANGE_METADATA.operation);
      if (operation === "delete" || operation === "truncate") continue;
      if (payload.length === 0 || this.count++ >= SAMPLE_SIZE) continue;
      for (const key of batch.metadata(index).keys()) addName(this.keys, key);
      this.addFields(peekJson(payload), []);
    }
  }

  private addFields(value: JsonValue | undefined, path: readonly string[]): void {
    if (value === undefined || !isJsonObject(value) || path.length === MAX_DEPTH) return;
    for (const [name, member] of value) {
      addName(this.fields, formatPath([...path, name]));
      this.addFields(member, [...path, name]);
    }
  }

  /** Whether a name that exists differs only in case, punctuation or one letter. `line1` and `line2` are different fields. */
  private isTypo({ paths: [path], key }: FieldReference): boolean {
    const [name, known] = path ? [formatPath(path), this.fields] : [key!, this.keys];
    const letters = (text: string): string => text.toLowerCase().replace(/[\s_-]/g, "");
    const digits = (text: string): string => text.replace(/\D/g, "");
    const candidates = [...known].filter((one) => digits(one) === digits(name)).map(letters);
    const isLong = name.length - name.lastIndexOf(".") > MIN_TYPO_LENGTH;
    return nearest(letters(name), candidates, isLong ? 1 : 0) !== undefined;
  }

  private explain(references: readonly FieldReference[]): string | undefined {
    if (references.length === 0 || this.count === 0) return undefined;
    const messages = this.count === 1 ? "the first message lacks" : `none of ${this.count} messages has`;
    const keys = references.some(({ key }) => key !== undefined) ? `; metadata keys: ${list(this.keys)}` : "";
    return `${this.naming(references)}, which ${messages}; fields: ${list(this.fields)}${keys}`;
  }

  private naming(references: readonly FieldReference[]): string {
    const names = new Set(references.map((one) => `"${one.name}"${this.suggest(one)}`));
    return `${this.subject} names ${[...names].join(" and ")}`;
  }

  private suggest({ paths: [path], key }: FieldReference): string {
    const name = key ?? formatPath(path!);
    const closest = (known: ReadonlySet<string>): string | undefined =>
      nearest(name, [...known]) ?? [...known].find((one) => one.endsWith(`.${name}`) || name.endsWith(`.${one}`));
    const field = closest(this.fields);
    // Inputs prefix the properties of their system, as in `amqp_message_id`.
    const metadata = closest(this.keys) ?? [...this.keys].find((one) => one.endsWith(`_${name}`));
    if (metadata !== undefined && (field === undefined || !path))
      return ` (did you mean the metadata "${metadata}"? it is meta["${metadata}"] in a filter, \${metadata:${metadata}} in a template)`;
    if (field === name && path)
      return ` (write $root["${name}"] in a filter, or ["${name}"] in edit, for a name with a dot)`;
    return field === undefined ? "" : ` (did you mean ${path ? "" : "the field "}"${field}"?)`;
  }
}

function fieldsOf({ columns, fields }: TableDescription): readonly string[] {
  return fields ?? columns.map(({ name }) => name);
}

function occursIn(batch: MessageBatch, { paths, key }: FieldReference): boolean {
  const fields = paths.length > 0 ? compileBatchFields(paths) : undefined;
  for (let index = 0; index < batch.length; index++) {
    if (key !== undefined && batch.metadata(index).has(key)) return true;
    fields?.select(batch, index);
    if (paths.some((_, slot) => fields!.kind(slot) !== FieldKind.absent)) return true;
  }
  return false;
}

function addName(names: Set<string>, name: string): void {
  if (names.size < MAX_NAMES && PLAIN_NAME.test(name)) names.add(name);
}

function list(names: ReadonlySet<string>): string {
  return [...[...names].slice(0, MAX_LISTED), ...(names.size > MAX_LISTED ? ["…"] : [])].join(", ") || "none";
}
