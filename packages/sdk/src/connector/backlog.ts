import type { BacklogProbe, OpenContext, SourceBacklog } from "@mqb/core/plugin";
import type { Checkpoint } from "../state/checkpoint-types.ts";
import { once } from "../async.ts";
import { ackedPosition } from "../state/checkpointer.ts";
import { type ClientDefinition, connectClient } from "./connection.ts";
import type { ConnectorContext, Source } from "./types.ts";

/** A source that must count rows stops here, so that a large backlog costs no more than this many. */
export const MAX_COUNTED = 100_000;

/** Passed to a connector's `backlog`. It is read-only, and `session` is that of the route's source. */
export interface BacklogContext<Config, Client> extends OpenContext {
  readonly config: Config;
  /** Returns the context with the probe's own client, which connects on first use. */
  connect(): Promise<ConnectorContext<Config, Client>>;
  /** For a cursor source: the acknowledged position, from the checkpoint until the source has opened. */
  position(): Promise<string | undefined>;
}

/** The parts of a connector that measure its backlog. */
export interface BacklogDefinition<Config, Client> extends ClientDefinition<Config, Client> {
  /**
   * Queries what the source holds that is not acknowledged, including the messages in flight. It is called when the route's lag
   * is requested, whether or not the source is open, and must have no side effects. After a rejection, the client is replaced.
   * @returns `undefined` if this configuration cannot know it.
   */
  backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog | undefined>;
  readonly source?: Pick<Source<Config, Client>, "checkpoint">;
}

/** Implements `EndpointDefinition.openBacklog`. `defineConnector` calls it for a connector that has `backlog`. */
export function backlogProbe<Config, Client>(
  definition: BacklogDefinition<Config, Client>,
  config: Config,
  context: OpenContext,
): BacklogProbe {
  let closeClient: (() => Promise<void>) | undefined;
  let checkpoint: Checkpoint | undefined;
  const connected = once(async () => {
    const { client, close } = await connectClient(definition, config, context);
    closeClient = close;
    return client;
  });
  const position = (): Promise<string | undefined> =>
    ackedPosition((checkpoint ??= definition.source?.checkpoint?.(config, context, connected)), context.session);
  return {
    measure(signal) {
      const own = { ...context, config, signal };
      const connect = async () => ({ ...own, client: await connected(), target: definition.target(config, context) });
      return definition.backlog({ ...own, connect, position });
    },
    async close() {
      // A checkpoint that could not be opened fails again here.
      await Promise.all([checkpoint?.close?.().catch(() => {}), closeClient?.()]);
    },
  };
}
