import { Option } from "commander";
import { CONFIG_OPTIONS, defineCommand } from "../command.ts";
import { cliErrors } from "../errors.ts";

interface McpOptions {
  readonly transport: "stdio" | "http";
  readonly bind?: string;
  readonly readOnly?: boolean;
  readonly run?: boolean;
}

const DEFAULT_ADDRESS = "127.0.0.1:9092";

export const mcp = defineCommand<McpOptions>({
  name: "mcp",
  summary: "Serve mqb to an AI assistant over the Model Context Protocol",
  description: `Needs the package @mqb/mcp. The client can read and write every file and server that this process can. Its routes stop when the process exits.

With --transport http, any address other than loopback requires the bearer token in MQB_MCP_TOKEN.`,
  options: [
    new Option("--transport <name>", "how the client connects").choices(["stdio", "http"]).default("stdio"),
    new Option("--bind <host:port>", `the address for --transport http (default: ${DEFAULT_ADDRESS})`),
    new Option("--read-only", "omit the tools that move messages or change routes or stored state"),
    new Option("--run", "also run the routes of the configuration"),
    ...CONFIG_OPTIONS,
  ],
  examples: ["mqb mcp", "mqb mcp --read-only -c mqb.yaml", "mqb mcp --transport http --run -c mqb.yaml"],
  async run({ options, host, output, runtime }) {
    if (options.bind !== undefined && options.transport !== "http")
      throw cliErrors.USAGE({ message: "--bind requires --transport http" });
    const token = runtime.environment["MQB_MCP_TOKEN"];
    if (token) output.redactor.add(token);
    const server = await host.createMcpServer({ readOnly: options.readOnly });
    const disconnected = new AbortController();
    try {
      await host.supervisor.run({
        signal: AbortSignal.any([runtime.stop, disconnected.signal]),
        empty: !options.run,
        keepAlive: true,
        metrics: options.run ? undefined : false,
        async onLoaded(_, log) {
          if (options.transport === "stdio") return await server.serveStdio(() => disconnected.abort());
          const url = await server.serveHttp(options.bind ?? DEFAULT_ADDRESS, token);
          log.info(`MCP server at ${url}`);
        },
      });
    } finally {
      await server.close();
    }
  },
});
