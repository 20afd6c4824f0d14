// Uses a private API of nats.js, whose `publish` encodes each command into an array of its own. Every test that acknowledges
// a JetStream message fails if an upgrade changes it.
import type { NatsConnection } from "nats";

interface Protocol {
  sendCommand(command: Uint8Array): void;
}

/**
 * Publishes the same ASCII body to each subject, in order.
 * @throws If the connection is closed.
 */
export function publishToAll(connection: NatsConnection, subjects: readonly string[], body: string): void {
  if (subjects.length === 0) return;
  // The library checks the state of the connection for this one.
  connection.publish(subjects[0]!, body);
  if (subjects.length === 1) return;

  const end = ` ${body.length}\r\n${body}\r\n`;
  const commands = `PUB ${subjects.slice(1).join(`${end}PUB `)}${end}`;
  (connection as unknown as { protocol: Protocol }).protocol.sendCommand(Buffer.from(commands));
}
