import { createRedactor, exactJson, type Redactor } from "@mqb/config";
import { codeOf, describeError } from "@mqb/core/plugin";
import { errorChain, hintOf, hostErrors, withInstallCommands } from "@mqb/host";
import { printable } from "./format.ts";

/** The streams are accessed lazily, because opening `process.stdout` makes a pipe non-blocking for the file sink too. */
export interface Streams {
  stdout(): NodeJS.WritableStream;
  stderr(): NodeJS.WritableStream;
  /** Whether standard error is a terminal. */
  readonly terminal: boolean;
}

const COLORS = { debug: 90, info: 32, note: 36, warn: 33, warning: 33, error: 31 } as const;
const STACK_LINES = 6;
const MAX_LOGGED = 100;
/** The errors that list failures which a route has logged, one per line. */
const SUMMARIES: readonly unknown[] = [hostErrors.COPY_DROPPED.code, hostErrors.ROUTES_FAILED.code];
const LISTED_FAILURE = /\n {2}(route \S+: (?:dropped \d+ messages?: )?)?(.+)/g;

/**
 * Results go to standard output and everything else to standard error.
 *
 * Writing never throws. A failed write sets `closed`, which stays set, and `failure` unless the reader closed the pipe.
 * The streams may buffer, so the process calls `flush` before it exits.
 */
export class Output {
  readonly redactor: Redactor = createRedactor();
  readonly terminal: boolean;
  color: boolean;
  /** Whether errors include stack traces. */
  stacks = false;
  /** Whether `print` writes JSON. */
  json = false;
  /** Determines the package manager in install hints. */
  cwd: string | undefined;
  hasResult = false;
  /** The first write error, other than a closed pipe. */
  failure: unknown;
  /** Whether a write has failed, for example because the reader closed the pipe. */
  closed = false;
  private readonly streams: Streams;
  private readonly environment: NodeJS.ProcessEnv;
  private readonly logged: string[] = [];
  private readonly used = new Set<NodeJS.WritableStream>();

  constructor(streams: Streams, environment: NodeJS.ProcessEnv) {
    this.streams = streams;
    this.environment = environment;
    this.terminal = streams.terminal;
    this.color = streams.terminal && !environment["NO_COLOR"];
  }

  /** Writes to standard output. The text must already be redacted, as the results of operations are. */
  result(text: string): void {
    this.hasResult = true;
    this.write(this.streams.stdout(), text);
  }

  /** Writes a result as JSON if `--json` was given, and otherwise as lines of text. */
  print<T>(value: T, render: (value: T) => readonly string[]): void {
    const lines = this.json ? [exactJson(value, 2)] : render(value);
    this.result(lines.map((line) => `${line}\n`).join(""));
  }

  /** Redacts the text and writes it to standard error. */
  notice(text: string): void {
    this.write(this.streams.stderr(), this.redactor.text(text));
  }

  /** Writes a log line, and remembers the latest ones, so that the final error does not repeat them. */
  log(line: string): void {
    if (this.logged.push(line) > MAX_LOGGED) this.logged.shift();
    this.notice(line);
  }

  error(error: unknown): void {
    const code = codeOf(error);
    const hint = hintOf(error);
    const message = `${this.describe(error)}${hint === undefined ? "" : `\n  hint: ${hint}`}`;
    const text = withInstallCommands(message, this.environment, this.cwd) + (this.stacks ? stackOf(error) : "");
    const label = this.paint("error", code === undefined ? "error:" : `error[${code}]:`);
    this.write(this.streams.stderr(), `${label} ${printable(this.redactor.text(text))}\n`);
  }

  paint(level: keyof typeof COLORS, text: string): string {
    return this.color ? `\x1b[${COLORS[level]}m${text}\x1b[0m` : text;
  }

  /** Resolves when everything has been written, or the readers are gone. */
  async flush(): Promise<void> {
    const flushOne = (stream: NodeJS.WritableStream): Promise<void> =>
      new Promise((resolve) => {
        // A failed stream emits its error on a later tick.
        if (stream.writable) stream.write("", () => resolve());
        else setImmediate(resolve);
      });
    await Promise.all([...this.used].map(flushOne));
  }

  /** Describes an error. If it lists earlier failures, it omits those that the log has just shown. */
  private describe(error: unknown): string {
    const text = describeError(error);
    if (!SUMMARIES.includes(codeOf(error))) return text;

    return text.replace(LISTED_FAILURE, (line, route: string | undefined, cause: string) => {
      const shown = this.redactor.text(cause);
      if (!this.logged.some((entry) => entry.includes(shown))) return line;
      return route === undefined ? "" : `\n  ${route}see the error above`;
    });
  }

  private write(stream: NodeJS.WritableStream, text: string): void {
    if (!this.used.has(stream)) {
      this.used.add(stream);
      stream.on("error", (error: NodeJS.ErrnoException) => {
        this.closed = true;
        if (error.code !== "EPIPE") this.failure ??= error;
      });
    }
    stream.write(text);
  }
}

/** The first stack frames of an error and of each cause. */
export function stackOf(error: unknown): string {
  const frames = (link: unknown): string[] => (link as Error).stack?.match(/\n\s+at .*/g)?.slice(0, STACK_LINES) ?? [];
  return errorChain(error).flatMap(frames).join("");
}
