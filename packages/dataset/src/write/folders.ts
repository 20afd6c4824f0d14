import { describeError, errors, type MessageBatch, type OpenContext, Template } from "@mqb/sdk";
import { PathDestination } from "@mqb/sdk/unstable";
import { compileLevels, type Level, type PartitionOptions } from "./partition-levels.ts";

/** Leaves room for the name within the 1,024 bytes of a key. */
const MAX_FOLDER_BYTES = 640;
const MAX_SEGMENT_BYTES = 255;

type FolderContext = Pick<OpenContext, "clock" | "log" | "session" | "assertWritable"> & { readonly target: string };

/** Chooses the folder of each message: the output's prefix, which may be a template, and the partitions below it. */
export class Folders {
  /** The start of all keys: empty, or ending with a slash. */
  readonly root: string;
  /** The top-level fields whose values are in the names of the folders. */
  readonly fields: readonly string[];
  private readonly destination: PathDestination;
  private readonly levels: readonly Level[];
  private readonly context: FolderContext;
  /** By the name of a partition, the payload field of that name. `undefined` once a difference was reported. */
  private readonly namesakes = new Map<string, Template | undefined>();

  /**
   * @param prefix Without a slash at either end.
   * @param hasDates See `compileLevels`.
   * @param context Has `assertWritable` only if the keys are local paths.
   */
  constructor(prefix: string, options: PartitionOptions, hasDates: boolean, context: FolderContext) {
    this.destination = new PathDestination(prefix, "prefix", context, prefixProblem);
    this.levels = compileLevels(options, hasDates, context);
    this.fields = this.levels.flatMap(({ field }) => field ?? []);
    this.context = context;
    const { constant } = this.destination;
    if (constant === undefined) this.root = prefix.slice(0, prefix.lastIndexOf("/", prefix.indexOf("${")) + 1);
    else this.root = constant && `${constant}/`;
  }

  /** Returns a function from an index to the start of the message's key. It throws `REJECTED` if a value is unusable. */
  forBatch(batch: MessageBatch): (index: number) => string {
    const { destination, root } = this;
    const levels = this.levels.map((level) => level.forBatch(batch));
    const checked = new Set([root]);
    return (index) => {
      const prefix = destination.constant === undefined ? `${destination.resolve(batch, index)}/` : root;
      let folder = prefix;
      for (const level of levels) folder += level(index);
      if (checked.has(folder)) return folder;
      checked.add(this.check(folder));
      this.reportHiddenFields(folder.slice(prefix.length), batch, index);
      return folder;
    };
  }

  /** Query engines return the value of a Hive folder in place of a column with the same name. */
  private reportHiddenFields(partitions: string, batch: MessageBatch, index: number): void {
    const { clock, log, target } = this.context;
    for (const segment of partitions.split("/")) {
      const [name = "", escaped] = segment.split("=");
      if (escaped === undefined || this.fields.includes(name)) continue;
      if (!this.namesakes.has(name))
        this.namesakes.set(name, new Template(`\${payload:${name}}`, { clock, env: {}, counter: { next: 0 } }));
      const own = this.namesakes.get(name)?.resolve(batch, index);
      const value = decodeURIComponent(escaped);
      if (own === undefined || own === value || Number(own) === Number(value)) continue;
      this.namesakes.set(name, undefined);
      log.warn(
        `${target}: the field "${name}" differs from its folder ${segment}, whose value query engines return instead; rename the field with the edit step`,
      );
    }
  }

  /** A protected path fails only the message that names it. */
  private check(folder: string): string {
    const { target, assertWritable } = this.context;
    if (Buffer.byteLength(folder) > MAX_FOLDER_BYTES)
      throw errors.REJECTED({ target, reason: `the path of its folder has more than ${MAX_FOLDER_BYTES} bytes` });
    try {
      assertWritable?.(process.platform === "win32" ? folder : `/${folder}`);
    } catch (error) {
      throw errors.REJECTED({ target, reason: describeError(error) });
    }
    return folder;
  }
}

/** Returns why a prefix cannot be the start of a key. */
function prefixProblem(prefix: string): string | undefined {
  if (prefix === "") return undefined;
  const segments = prefix.split("/");
  if (segments.some((segment) => /^\.{0,2}$/.test(segment))) return 'a path segment is empty, "." or ".."';
  if (/[\\\p{Cc}]/u.test(prefix)) return "it contains a backslash or a control character";
  const isTooLong =
    Buffer.byteLength(prefix) > MAX_FOLDER_BYTES || segments.some((one) => Buffer.byteLength(one) > MAX_SEGMENT_BYTES);
  return isTooLong ? "it is too long" : undefined;
}
