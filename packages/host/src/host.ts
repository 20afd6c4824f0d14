import { delimiter, resolve } from "node:path";
import { createRedactor } from "@mqb/config";
import { silentLogger, systemClock } from "@mqb/core/plugin";
import { availablePlugins } from "./configuration/load.ts";
import { libraryPaths, ProtectedPaths } from "./configuration/protected-paths.ts";
import { configurationFiles, findDefaultFile } from "./configuration/read.ts";
import type { HostContext } from "./context.ts";
import { type ErrorReport, hostErrors, reportError } from "./errors.ts";
import { type InputOf, type Operation, type OperationContext, type OutputOf, parseInput, redact } from "./operation.ts";
import * as operations from "./operations/index.ts";
import { loadHandler } from "./plugins/handler.ts";
import { withInstallCommands } from "./plugins/install-command.ts";
import { loadCommand } from "./plugins/optional-command.ts";
import { shutdownTimeoutOf } from "./supervisor/shutdown.ts";
import { Supervisor } from "./supervisor/supervisor.ts";

export type HostOptions = Pick<HostContext, "installation"> &
  Partial<Omit<HostContext, "bridgeOptions" | "protectedPaths">>;

export interface ExecuteOptions {
  readonly signal?: AbortSignal;
  /** Called every two seconds by long-running operations. */
  readonly onProgress?: OperationContext["onProgress"];
  readonly onNotice?: OperationContext["onNotice"];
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
  /** Redacts an error, and adds the install command for a missing package. */
  reportError(error: unknown): ErrorReport;
  /**
   * Creates a Model Context Protocol server for the operations. `readOnly` omits those that change anything.
   * @throws `MQB_HOST_COMMAND_MISSING` unless `@mqb/mcp` is installed.
   */
  createMcpServer(options: { readonly readOnly?: boolean | undefined }): Promise<McpServer>;
}

/** The server of the optional package `@mqb/mcp`. Call one of its `serve` methods once the supervisor runs. */
export interface McpServer {
  /** Serves on standard input and output. `onDisconnect` is called when the client has closed either. */
  serveStdio(onDisconnect: () => void): Promise<void>;
  /** Listens on `host:port` and returns the URL. Any address other than loopback requires the bearer token. */
  serveHttp(address: string, token: string | undefined): Promise<string>;
  /** Stops listening, cancels the running calls and waits for their batches in flight. */
  close(): Promise<void>;
}

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly mcp: (host: Host, options: { readonly readOnly?: boolean | undefined }) => McpServer;
  }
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
  const source = { ...options.source, defaultFile: findDefaultFile(cwd) };
  const protectedPaths = new ProtectedPaths(options.remoteCallers === true);
  const pluginFolders = environment["MQB_PLUGIN_DIR"]?.split(delimiter).filter(Boolean) ?? [];
  for (const folder of pluginFolders) protectedPaths.addModules(resolve(cwd, folder));
  for (const path of [...configurationFiles({ source, cwd, environment }), process.execPath]) protectedPaths.add(path);
  // NODE_PATH may name the working directory, in which the user's own routes write data.
  if (options.remoteCallers) for (const path of libraryPaths(environment)) protectedPaths.add(resolve(cwd, path));
  const context: HostContext = {
    plugins: [],
    createLogger: () => silentLogger,
    ...options,
    cwd,
    environment,
    clock,
    source,
    redactor,
    protectedPaths,
    bridgeOptions: {
      clock,
      baseDir: cwd,
      loadHandler,
      redact: (text) => redactor.text(text),
      // The user of the command line can write any file anyway. Supervised routes are always restricted.
      assertWritable: options.remoteCallers ? protectedPaths.assertWritable : undefined,
      graceMs: options.shutdownTimeoutMs ?? shutdownTimeoutOf(environment),
      ...drainIdleOption(environment),
    },
  };
  /** Errors that were reported with the redactor of their draft. */
  const draftErrors = new WeakMap<object, ErrorReport>();
  const supervisor = new Supervisor(context);
  const host: Host = {
    version: options.installation.version,
    operations: Object.values(operations),
    supervisor,
    async execute<O extends Operation>(operation: O, input: InputOf<O>, execution: ExecuteOptions = {}) {
      const { signal = new AbortController().signal, onProgress, onNotice } = execution;
      // Masking the server's secrets in a draft would confirm a guess, and the draft's must not mask later output.
      const isDraft = !operation.mutates && (input as { readonly document?: unknown } | null)?.document !== undefined;
      const scoped = isDraft ? createRedactor() : redactor;
      const bridgeOptions = { ...context.bridgeOptions, readOnly: !operation.mutates };
      try {
        const own = { ...context, redactor: scoped, bridgeOptions, supervisor, signal, onProgress, onNotice };
        const result = await operation.run(parseInput(operation, input), own);
        return redact(operation.output, operation.output.parse(result), scoped) as OutputOf<O>;
      } catch (error) {
        if (isDraft && error instanceof Error) draftErrors.set(error, reportError(error, scoped));
        throw error;
      }
    },
    reportError(error) {
      const report = draftErrors.get(error as object) ?? reportError(error, redactor);
      const message = withInstallCommands(report.message, environment, cwd);
      if (report.hint === undefined) return { ...report, message };
      return { ...report, message, hint: withInstallCommands(report.hint, environment, cwd) };
    },
    async createMcpServer(serverOptions) {
      const createServer = await loadCommand("mcp", context, availablePlugins);
      return createServer(host, serverOptions);
    },
  };
  return host;
}

function drainIdleOption(environment: NodeJS.ProcessEnv): { drainIdleMs?: number } {
  const name = "MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS";
  const value = environment[name];
  if (!value) return {};
  if (!/^\d{1,9}$/.test(value)) throw hostErrors.BAD_VARIABLE({ name, value, expected: "a number of milliseconds" });
  return { drainIdleMs: Number(value) };
}
