import type { AdminServer } from "@mqb/admin";
import type { AppSettings } from "@mqb/config";
import { type OutputOf, operations, serveLocalSocket } from "@mqb/host";
import { Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, integerOption, JSON_OPTION, SHUTDOWN_OPTION } from "../command.ts";
import { cliErrors } from "../errors.ts";
import { EXIT } from "../exit.ts";
import { plural, printable } from "../format.ts";
import { writeSchema } from "./config.ts";

type DryRunReport = OutputOf<typeof operations.dryRun>[number];

interface RunOptions {
  readonly drain?: boolean;
  readonly watch?: boolean;
  readonly ui?: boolean;
  readonly metrics: boolean;
  readonly metricsAddr?: string;
  readonly schema?: string;
  readonly dryRun?: boolean;
  readonly limit?: number;
}

const MAX_PAYLOAD_LENGTH = 400;
const DEFAULT_UI_ADDRESS = "127.0.0.1:9091";

export const run = defineCommand<RunOptions>({
  name: "run",
  summary: "Run the routes in mqb.yaml",
  description:
    "To run another configuration, pass its .yaml or .yml file, or name it with -c. mqb validates the whole file before it connects, and exits when all routes have ended.",
  options: [
    ...CONFIG_OPTIONS,
    new Option("--drain", "end each route when its source is empty; run a scheduled route once, now"),
    new Option("--watch", "reload the configuration when its file or a file that it names changes").conflicts("dryRun"),
    SHUTDOWN_OPTION,
    new Option(
      "--metrics-addr <host:port>",
      "serve /metrics and /health here (default: metrics_addr or 127.0.0.1:9090)",
    ).conflicts("metrics"),
    new Option("--no-metrics", "do not serve metrics"),
    new Option("--ui", `serve the web console and keep running (address: ui_addr or ${DEFAULT_UI_ADDRESS})`),
    new Option("--no-ui", "do not serve the web console, even if ui_addr is set"),
    new Option("--schema <path>", "write the JSON Schema of the configuration and exit, like `mqb schema`"),
    new Option("--dry-run", "trace the first messages of each route without writing or acknowledging them"),
    integerOption("--limit <n>", "messages per route for --dry-run (default: 10)", 1, 100_000),
    JSON_OPTION,
  ],
  examples: ["mqb run mqb.yaml", "mqb run mqb.yaml --ui", "mqb run mqb.yaml --drain"],
  async run(invocation) {
    const { options, host, output, runtime } = invocation;
    if (options.schema !== undefined) {
      await writeSchema(options.schema, invocation);
      return EXIT.ok;
    }
    if (options.dryRun) {
      const reports = await host.execute(operations.dryRun, { limit: options.limit }, { signal: runtime.stop });
      output.print(reports, () => reports.flatMap(renderDryRun));
      return reports.some(({ error }) => error !== undefined) ? EXIT.failed : EXIT.ok;
    }
    if (options.limit !== undefined) throw cliErrors.USAGE({ message: "--limit requires --dry-run" });
    const {
      MQB_UI_DEFAULT_ADDR,
      MQB_UI_TOKEN: token,
      MQB_UI_READ_TOKEN: readToken,
      MQB_UI_ALLOWED_HOSTS,
      MQB_UI_REPLICAS,
    } = runtime.environment;
    for (const secret of [token, readToken]) if (secret) output.redactor.add(secret);
    const uiAddress = ({ services }: AppSettings): string | undefined => {
      if (options.ui === false) return undefined;
      return services["ui_addr"] ?? (options.ui ? MQB_UI_DEFAULT_ADDR || DEFAULT_UI_ADDRESS : undefined);
    };
    let admin: AdminServer | undefined;
    let closeSocket: (() => void) | undefined;
    const unsubscribe = runtime.onHangup?.(() => host.supervisor.requestReload());
    try {
      await host.supervisor.run({
        signal: runtime.stop,
        drain: options.drain,
        watch: options.watch,
        metrics: options.metrics && options.metricsAddr,
        keepAlive: options.ui === true && !options.drain,
        servedAt: uiAddress,
        async onLoaded(settings, log) {
          try {
            if (process.platform !== "win32") closeSocket = await serveLocalSocket(host, runtime.environment);
          } catch (error) {
            log.warn(`mqb top and mqb tap will not find this process: ${(error as Error).message}`);
          }
          const address = uiAddress(settings);
          if (address === undefined) return;
          const { startAdminServer } = await import("@mqb/admin");
          admin = await startAdminServer(host, {
            address,
            token,
            readToken,
            allowedHosts: MQB_UI_ALLOWED_HOSTS?.split(","),
            replicas: MQB_UI_REPLICAS?.split(",").filter(Boolean),
            log,
          });
        },
      });
      return EXIT.ok;
    } finally {
      unsubscribe?.();
      closeSocket?.();
      await admin?.close();
    }
  },
});

function renderDryRun({ route, messages, rows = [], error }: DryRunReport): string[] {
  return [
    `route ${route}: traced ${plural(messages.length, "message")}, nothing was written`,
    ...messages.flatMap(({ outcome, reason, before, after }, index) => [
      `  ${index + 1}. ${outcome}${reason ? `: ${reason}` : ""}`,
      `     before  ${renderMessage(before)}`,
      ...after.map(({ sink, type, message }) => `     after   ${renderMessage(message)}  -> ${sink} (${type})`),
    ]),
    ...(rows.length > 0 ? ["  the totals of these messages"] : []),
    ...rows.map(({ sink, type, message }) => `     row     ${renderMessage(message)}  -> ${sink} (${type})`),
    ...(error === undefined ? [] : [`  the route failed: ${error}`]),
  ].map(printable);
}

function renderMessage({ payload, encoding, metadata }: DryRunReport["messages"][number]["before"]): string {
  const { length } = payload;
  const text =
    length > MAX_PAYLOAD_LENGTH ? `${payload.slice(0, MAX_PAYLOAD_LENGTH)}… (${length} characters)` : payload;
  const headers = Object.keys(metadata).length === 0 ? "" : `  ${JSON.stringify(metadata)}`;
  return `${encoding === "base64" ? "base64:" : ""}${text}${headers}`;
}
