import { createRedactor, type Redactor } from "@mqb/config";
import { silentLogger, systemClock } from "@mqb/core/plugin";
import type { HostContext } from "./context.ts";
import { type ErrorReport, hostErrors, reportError } from "./errors.ts";
import { type InputOf, type Operation, type OperationContext, type OutputOf, redact } from "./operation.ts";
import * as operations from "./operations/index.ts";
import { Supervisor } from "./supervisor/supervisor.ts";

export type HostOptions = Pick<HostContext, "installation"> & Partial<Omit<HostContext, "bridgeOptions">>;

export interface ExecuteOptions {
  readonly signal?: AbortSignal;
  /** Called every two seconds by long-running operations. */
  readonly onProgress?: OperationContext["onProgress"];
}

export interface Host {
  readonly version: string;
  readonly operations: readonly Operation[];
  readonly supervisor: Supervisor;
  /**
   * Validates the input, runs the operation and redacts its result.
   * @throws `MQB_HOST_INVALID_INPUT`, or the operation's error. Pass errors through `reportError` before showing them.
   */
  execute<O extends Operation>(operation: O, input: InputOf<O>, options?: ExecuteOptions): Promise<OutputOf<O>>;
  reportError(error: unknown): ErrorReport;
}

/**
 * Creates a host. It opens nothing until an operation or the supervisor runs.
 * @example
 * const host = createHost({ installation: { version: "1.0.0", folder }, source: { file: "mqb.yaml" } });
 * const { ok, problems } = await host.execute(operations.check, {});
 * if (ok) await host.supervisor.run({ signal });
 */
export function createHost(options: HostOptions): Host {
  const { cwd = process.cwd(), environment = process.env, clock = systemClock, redactor = createRedactor() } = options;
  const context: HostContext = {
    source: {},
    plugins: [],
    createLogger: () => silentLogger,
    ...options,
    cwd,
    environment,
    clock,
    redactor,
    bridgeOptions: { clock, baseDir: cwd, ...drainIdleOption(environment) },
  };
  const supervisor = new Supervisor(context);
  return {
    version: options.installation.version,
    operations: Object.values(operations),
    supervisor,
    async execute<O extends Operation>(operation: O, input: InputOf<O>, execution: ExecuteOptions = {}) {
      const { signal = new AbortController().signal, onProgress } = execution;
      const parsed = operation.input.safeParse(input);
      if (!parsed.success) {
        const issues = parsed.error.issues.map(({ path, message }) => `${path.join(".") || "input"}: ${message}`);
        throw hostErrors.INVALID_INPUT({ message: issues.join("; ") });
      }
      // The secrets of a document that is only inspected must not be masked in all later output of the process.
      const isDraft = !operation.mutates && parsed.data["document"] !== undefined;
      const scoped = isDraft ? childRedactor(redactor) : redactor;
      const result = await operation.run(parsed.data, { ...context, redactor: scoped, supervisor, signal, onProgress });
      return redact(operation.output, operation.output.parse(result), scoped) as OutputOf<O>;
    },
    reportError: (error) => reportError(error, redactor),
  };
}

/** Redacts the secrets of `parent` and its own, and does not add any to `parent`. */
function childRedactor(parent: Redactor): Redactor {
  const own = createRedactor();
  return { ...own, text: (text) => own.text(parent.text(text)), json: (value) => own.json(parent.json(value)) };
}

function drainIdleOption(environment: NodeJS.ProcessEnv): { drainIdleMs?: number } {
  const name = "MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS";
  const value = environment[name];
  if (!value) return {};
  if (!/^\d{1,9}$/.test(value)) throw hostErrors.BAD_VARIABLE({ name, value, expected: "a number of milliseconds" });
  return { drainIdleMs: Number(value) };
}
