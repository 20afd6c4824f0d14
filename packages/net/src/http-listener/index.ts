/** An HTTP/1 and HTTP/2 server that routes share by path and method. */

export { parseListenAddress } from "./address.ts";
export { BASIC_CHALLENGE, type BasicAuth, basicAuth } from "./basic-auth.ts";
export { errors as listenerErrors } from "./errors.ts";
export { type Listener, pathOf } from "./listener.ts";
export { type ListenContext, type ListenOptions, openListener, reserveMount } from "./open.ts";
export { FOREIGN_ORIGIN, isForeignOrigin, isLocalRequest, originsSchema } from "./origin.ts";
export type { Mount, MountHandle, Request, Response, ServerProtocol } from "./protocol.ts";
export { rejectUpgrade, respond, respondEarly } from "./respond.ts";
export { closeEmitter, isDisconnected, needsDrain, setIdleTimeout } from "./response-state.ts";
