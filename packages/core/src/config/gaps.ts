import type { MessageEffects } from "../contract/effects.ts";

interface Component {
  readonly effects?: MessageEffects | undefined;
}

/** Whether an endpoint or one of its middlewares removes or merges messages. See `InputCapabilities.hasGaps`. */
export function leavesGaps(endpoint: Component & { readonly middlewares: readonly Component[] }): boolean {
  // An endpoint that selects by content, such as a `switch` with a default, still delivers every message.
  const selects = endpoint.middlewares.some(({ effects }) => effects?.selectsBy !== undefined);
  return selects || [endpoint, ...endpoint.middlewares].some(removesMessages);
}

function removesMessages({ effects }: Component): boolean {
  return Boolean(effects?.removesMessages || effects?.removesDuplicates || effects?.losesPositions);
}
