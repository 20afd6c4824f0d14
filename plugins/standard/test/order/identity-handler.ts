export default <T>(message: T): T => message;
