/** The module of the `handler` middleware. */
export default <T>(message: T): T => message;
