import { type Clock, errors, type MessageBatch, Template } from "@mqb/sdk";
import { type DateTime, readAnyTime } from "@mqb/sdk/tables";
import { encodePathValue, NULL_PATH_VALUE } from "@mqb/sdk/unstable";

export interface PartitionOptions {
  readonly partition_by?: string | readonly string[] | null | undefined;
  readonly partition_time?: string | null | undefined;
  readonly partition_granularity?: "day" | "hour" | null | undefined;
  readonly date_partition?: boolean | null | undefined;
  readonly date_partition_style?: "nested" | "hive" | undefined;
}

/** One or more nested partition folders. */
export interface Level {
  /** The top-level field that the folder stores in place of a column. */
  readonly field?: string | undefined;
  /**
   * Returns a function from a message of the batch to its folders, with a trailing slash. That function throws `REJECTED` if
   * no folder can hold the value.
   */
  forBatch(batch: MessageBatch): (index: number) => string;
}

interface LevelContext {
  readonly clock: Clock;
  readonly target: string;
}

const MAX_NAME_BYTES = 255;
const HOUR_MS = 3_600_000;
/** The years 1 to 9999. */
const FIRST_MS = -62_135_596_800_000;
const END_MS = 253_402_300_800_000;
/** Readers skip folders that start with an underscore or a dot, and do not unescape the name. */
const COLUMN_NAME = /^[\p{L}\p{N}][\p{L}\p{N}_ .-]*$/u;
/** Tests for a time whose first 13 characters determine its hour. They are the key of a cache, so only one time per hour is read. */
const UTC_TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:[0-5]\d:[0-5]\d(?:\.\d+)?(?:Z|\+00(?::00)?)?$/;

/**
 * Returns the levels of `partition_by`, followed by that of the time.
 * @param hasDates Whether there are folders for the write time if no option decides it.
 * @throws A `config` error if a name or a template is invalid.
 */
export function compileLevels(options: PartitionOptions, hasDates: boolean, context: LevelContext): Level[] {
  const { partition_by: by, partition_time: time, partition_granularity: granularity } = options;
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target: context.target, reason }, { hint });
  const isHive = options.date_partition_style === "hive";
  const isDated = time != null || granularity != null || (options.date_partition ?? (isHive || (hasDates && !by)));
  const layout = isDated ? timeLayout(options) : [];
  const names = new Set(layout.map((part) => part.slice(0, -1)));
  const levels = partitionEntries(by).map(({ name, source }) => {
    if (!COLUMN_NAME.test(name))
      throw invalid(
        `"${name}" cannot name a partition folder`,
        `choose a name that starts with a letter, as in partition_by: "name=${source}"`,
      );
    if (names.has(name.toLowerCase()))
      throw invalid(`two partition folders are named ${name}`, `rename one, as in partition_by: "other=${source}"`);
    names.add(name.toLowerCase());
    return fieldLevel(name, source, context);
  });
  return isDated ? [...levels, timeLevel(time ?? undefined, layout, context)] : levels;
}

/** The name of each folder of `partition_by`, and the field or template that has its value. */
export function partitionEntries(by: PartitionOptions["partition_by"]): { name: string; source: string }[] {
  return (typeof by === "string" ? by.split(",") : (by ?? [])).map((written) => {
    const entry = written.trim();
    const [, name = entry, source = entry] = /^([^=$]*)=(.+)$/s.exec(entry) ?? [];
    return { name, source };
  });
}

/** Returns the template for a field name or a template. */
export function sourceTemplate(source: string): string {
  return source.includes("${") ? source : `\${payload:${source}}`;
}

function compileSource(source: string, { clock }: LevelContext): Template {
  return new Template(sourceTemplate(source), { clock, env: process.env, counter: { next: 0 } });
}

function fieldLevel(name: string, source: string, context: LevelContext): Level {
  const template = compileSource(source, context);
  const folderOf = (value: string | undefined): string => {
    if (value === undefined) return `${name}=${NULL_PATH_VALUE}/`;
    const reject = (problem: string) =>
      errors.REJECTED({ target: context.target, reason: `the partition field ${source} ${problem}` });
    if (value === NULL_PATH_VALUE) throw reject(`is ${NULL_PATH_VALUE}, which readers take for null`);
    const escaped = encodePathValue(value);
    if (escaped === undefined) throw reject("is not valid Unicode");
    const folder = `${name}=${escaped}`;
    if (Buffer.byteLength(folder) > MAX_NAME_BYTES) throw reject(`needs a folder name of over ${MAX_NAME_BYTES} bytes`);
    return `${folder}/`;
  };
  return {
    field: name === source && !name.includes(".") ? name : undefined,
    forBatch(batch) {
      const folders = new Map<string | undefined, string>();
      return (index) => {
        const value = template.resolve(batch, index);
        let folder = folders.get(value);
        if (folder === undefined) folders.set(value, (folder = folderOf(value)));
        return folder;
      };
    },
  };
}

/** The text before the value of each folder: of the date or of the year, month and day, and then of the hour. */
function timeLayout(options: PartitionOptions): readonly string[] {
  const isHourly = options.partition_granularity === "hour";
  if (options.date_partition_style === "hive") return ["year=", "month=", "day=", "hour="].slice(0, isHourly ? 4 : 3);
  const isNested = options.date_partition ?? (options.partition_time == null && options.partition_by == null);
  return isNested ? ["", "", "", ""].slice(0, isHourly ? 4 : 3) : ["dt=", "hr="].slice(0, isHourly ? 2 : 1);
}

function timeLevel(source: string | undefined, layout: readonly string[], context: LevelContext): Level {
  const folderOf = (ms: number | undefined): string => {
    const [date, hour] = ms === undefined ? [] : new Date(ms).toISOString().slice(0, 13).split("T");
    const values = date === undefined ? [] : [...(layout.length > 2 ? date.split("-") : [date]), hour];
    // A plain folder must not start with an underscore.
    return layout.map((start, i) => `${start}${values[i] ?? (start ? NULL_PATH_VALUE : "unknown")}/`).join("");
  };
  if (source === undefined)
    return {
      forBatch() {
        const folder = folderOf(context.clock.now());
        return () => folder;
      },
    };
  const template = compileSource(source, context);
  const checkedTime = (text: string): number => {
    const time = readEventTime(text);
    if (time) return time.epochMilliseconds;
    const reason = `the partition_time ${source} is not an ISO 8601 time of the years 1 to 9999, or a Unix time whose size tells its unit`;
    const hint = "convert it in an edit step, with epoch or parseDate";
    throw errors.REJECTED({ target: context.target, reason }, { hint });
  };
  return {
    forBatch(batch) {
      const folders = new Map<string | number | undefined, string>();
      return (index) => {
        const text = template.resolve(batch, index);
        const hour = text && (UTC_TIME.test(text) ? text.slice(0, 13) : Math.floor(checkedTime(text) / HOUR_MS));
        let folder = folders.get(hour);
        if (folder === undefined) folders.set(hour, (folder = folderOf(text ? checkedTime(text) : undefined)));
        return folder;
      };
    },
  };
}

/** Reads a value of `partition_time`. Returns `undefined` unless it is a time that has a folder. */
export function readEventTime(text: string): DateTime | undefined {
  const time = readAnyTime(text);
  return time && hasFolder(time) ? time : undefined;
}

export function hasFolder({ epochMilliseconds }: DateTime): boolean {
  return epochMilliseconds >= FIRST_MS && epochMilliseconds < END_MS;
}
