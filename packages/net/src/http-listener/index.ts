/** An HTTP/1 and HTTP/2 server that routes share by path and method. */

export { listenError, parseListenAddress } from "./address.ts";
export { BASIC_CHALLENGE, type BasicAuth, basicAuth } from "./basic-auth.ts";
export { type Listener, pathOf } from "./listener.ts";
export { type ListenContext, type ListenOptions, openListener, reserveMount } from "./open.ts";
export { FOREIGN_ORIGIN, isForeignOrigin, isLocalRequest, originsSchema } from "./origin.ts";
export type { Mount, MountHandle, Request, Response, ServerProtocol } from "./protocol.ts";
export {
  closeEmitter,
  isDisconnected,
  needsDrain,
  rejectUpgrade,
  respond,
  respondEarly,
  setIdleTimeout,
} from "./respond.ts";
