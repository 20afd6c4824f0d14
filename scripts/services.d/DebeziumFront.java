import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import io.debezium.transforms.ExtractNewRecordState;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;

/**
 * Lets tests use Debezium through HTTP. Requests and responses are JSON.
 *
 * <ul>
 *   <li>/start {kafka, properties}: runs an engine that writes its records to Kafka, as Kafka Connect does.
 *   <li>/stop {name}: stops that engine.
 *   <li>/unwrap {key, value}: reads a record with JsonConverter and returns the result of ExtractNewRecordState.
 * </ul>
 */
public class DebeziumFront {
  interface Handler {
    Object handle(JsonNode request) throws Exception;
  }

  static final ObjectMapper JSON = new ObjectMapper();
  static final String REPLACES_NULLS = "replace.null.with.default";
  static final Map<String, AutoCloseable> ENGINES = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 0);
    serve(server, "/ready", request -> true);
    serve(server, "/start", DebeziumFront::start);
    serve(server, "/stop", DebeziumFront::stop);
    serve(server, "/unwrap", DebeziumFront::unwrap);
    server.start();
  }

  static void serve(HttpServer server, String path, Handler handler) {
    server.createContext(path, exchange -> {
      int status = 200;
      Object result;
      try {
        result = handler.handle(JSON.readTree(exchange.getRequestBody()));
      } catch (Exception error) {
        error.printStackTrace();
        status = 500;
        result = error.toString();
      }
      byte[] body = JSON.writeValueAsBytes(result);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
  }

  static Object start(JsonNode request) throws Exception {
    var properties = new Properties();
    request.get("properties").fields().forEachRemaining(entry -> properties.put(entry.getKey(), entry.getValue().asText()));
    Map<String, Object> settings = Map.of("bootstrap.servers", request.get("kafka").asText());
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    var started = new CompletableFuture<Boolean>();
    DebeziumEngine<ChangeEvent<String, String>> engine = DebeziumEngine.create(Json.class, Json.class, Json.class)
        .using(properties)
        .using((success, message, error) -> started.completeExceptionally(new IllegalStateException(message, error)))
        .using(new DebeziumEngine.ConnectorCallback() {
          @Override
          public void taskStarted() {
            started.complete(true);
          }
        })
        .notifying(event -> {
          var record = new ProducerRecord<>(event.destination(), event.key(), event.value());
          for (var header : event.<String>headers())
            record.headers().add(header.getKey(), header.getValue() == null ? null : header.getValue().getBytes(UTF_8));
          producer.send(record);
          producer.flush();
        })
        .build();
    new Thread(engine).start();
    ENGINES.put(properties.getProperty("name"), () -> {
      try (producer) {
        engine.close();
      }
    });
    return started.get();
  }

  static Object stop(JsonNode request) throws Exception {
    ENGINES.remove(request.get("name").asText()).close();
    return true;
  }

  static Object unwrap(JsonNode request) {
    try (var reader = converter(true); var writer = converter(false); var extract = new ExtractNewRecordState<SinkRecord>()) {
      extract.configure(Map.of("delete.tombstone.handling.mode", "rewrite", "add.fields", "op,table", REPLACES_NULLS, false));
      var key = reader.toConnectData("topic", bytes(request.get("key")));
      var value = reader.toConnectData("topic", bytes(request.get("value")));
      var flat = extract.apply(new SinkRecord("topic", 0, key.schema(), key.value(), value.schema(), value.value(), 0));
      var result = new HashMap<String, String>();
      result.put("key", text(writer.fromConnectData("topic", key.schema(), key.value())));
      result.put("value", flat == null ? null : text(writer.fromConnectData("topic", flat.valueSchema(), flat.value())));
      return result;
    }
  }

  static JsonConverter converter(boolean hasSchemas) {
    var converter = new JsonConverter();
    converter.configure(Map.of("schemas.enable", hasSchemas, "decimal.format", "NUMERIC", REPLACES_NULLS, false), false);
    return converter;
  }

  static byte[] bytes(JsonNode text) {
    return text.isNull() ? null : text.asText().getBytes(UTF_8);
  }

  static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }
}
