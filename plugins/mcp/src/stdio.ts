import { Console } from "node:console";
import { StdioServerTransport } from "@modelcontextprotocol/sdk/server/stdio.js";
import type { McpService } from "./service.ts";

/**
 * Serves on standard input and output, and redirects the global console to standard error. Create the host with
 * `reservesStdio`, so that routes cannot use these streams.
 * @param onDisconnect Called when the client has closed either stream.
 */
export async function serveStdio(service: McpService, onDisconnect: () => void): Promise<void> {
  // Output of a plugin or a client library would corrupt the protocol.
  Object.assign(console, new Console(process.stderr));
  process.stdin.once("end", onDisconnect).once("error", onDisconnect);
  process.stdout.on("error", onDisconnect);
  await service.connect(new StdioServerTransport());
}
