package licet;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A request for a seat. Only the product is required. Pass null to a setter to use the default.
 *
 * <pre>{@code
 * try (Seat seat = new Request("cad").vendorKey(KEY).take()) {
 *   ...
 * }
 * }</pre>
 *
 * <p>To cancel a blocking call, interrupt its thread.
 */
public final class Request {
  /**
   * Pass this as the number of days to borrow a seat for as long as the pool and the contract
   * allow.
   */
  public static final int LONGEST = 3650;

  private final Map<String, List<String>> fields = new LinkedHashMap<>();
  private Path program;
  private String sha256;
  private Consumer<LicetException> onLost = loss -> { };
  private Runnable onRegained = () -> { };
  private Consumer<Duration> onIdle = left -> { };
  private Consumer<String> onNotice = System.err::println;

  /** Creates a request for a product, using its name in your contracts. */
  public Request(String product) {
    set("product", product);
  }

  /**
   * Sets your public key as a vendor, either as PEM or as just its base64 line. With it, only seats
   * from contracts that you signed are accepted. Without it, any license server is trusted.
   */
  public Request vendorKey(String key) {
    return set("vendor_key", key);
  }

  /**
   * Sets your vendor name. If a connection file NAME.licet exists, it is used instead of
   * default.licet.
   */
  public Request vendor(String name) {
    return set("vendor", name);
  }

  /** Sets the path of a connection file. By default, the standard locations are searched. */
  public Request connection(Path file) {
    return set("connection", file);
  }

  /** Sets a connection string that the user has pasted, in place of a connection file. */
  public Request connectionString(String line) {
    return set("connection", line);
  }

  /** Sets the license key that the buyer has typed. It replaces the connection's token. */
  public Request licenseKey(String key) {
    return set("license_key", key);
  }

  /**
   * Sets the path of licet-seat. By default, the library looks next to the jar, next to the host
   * program, and in its macOS bundle.
   */
  public Request program(Path file) {
    program = file;
    return this;
  }

  /**
   * Sets the expected SHA-256 digest of licet-seat, in hex. Separate several digests with spaces.
   */
  public Request sha256(String digests) {
    sha256 = digests;
    return this;
  }

  /** Sets the pool. By default, the license server chooses one. */
  public Request pool(String name) {
    return set("pool", name);
  }

  /** Asks for one particular shared resource, by name or number, instead of any free one. */
  public Request seat(String name) {
    return set("seat", name);
  }

  /** Sets a label for the job that appears in lists, such as the URL of its CI page. */
  public Request job(String label) {
    return set("job", label);
  }

  /** Selects shared resources by their values. Each condition has the form "bus=can". */
  public Request where(String... conditions) {
    fields.put("where", conditions == null ? List.of() : List.of(conditions));
    return this;
  }

  /** Sets the user. The default is the login name. */
  public Request user(String name) {
    return set("user", name);
  }

  /** Sets the host. The default is this computer's host name. */
  public Request client(String name) {
    return set("client", name);
  }

  /** Sets the project to connect to. */
  public Request project(String name) {
    return set("project", name);
  }

  /** Sets the cost centre to charge. */
  public Request costCentre(String name) {
    return set("cost_centre", name);
  }

  /** Sets the user's groups. */
  public Request groups(String... names) {
    fields.put("group", names == null ? List.of() : List.of(names));
    return this;
  }

  /** Sets the release date of your program, which the contract's update period must cover. */
  public Request released(LocalDate date) {
    return set("released", date);
  }

  /** Sets the number of seats. The default is 1. */
  public Request count(int seats) {
    return set("count", seats);
  }

  /** Sets the lease time. The default is the pool's. */
  public Request ttl(Duration ttl) {
    return set("ttl", ttl == null ? null : ttl.getSeconds());
  }

  /** Sets a listener that is called on the seat's own thread when the seat is lost. */
  public Request onLost(Consumer<LicetException> listener) {
    onLost = listener == null ? loss -> { } : listener;
    return this;
  }

  /** Sets a listener that is called on the seat's own thread when a lost seat is held again. */
  public Request onRegained(Runnable listener) {
    onRegained = listener == null ? () -> { } : listener;
    return this;
  }

  /**
   * Sets a listener that is called when the seat is idle. It receives the time after which the seat
   * will be released, unless you call {@link Seat#active}.
   */
  public Request onIdle(Consumer<Duration> listener) {
    onIdle = listener == null ? left -> { } : listener;
    return this;
  }

  /**
   * Sets a listener that receives a message to show to the user: a network outage has begun or is
   * over, or the seat or its license is about to expire. Without a listener, the message is written
   * to standard error.
   */
  public Request onNotice(Consumer<String> listener) {
    onNotice = listener == null ? System.err::println : listener;
    return this;
  }

  /** Checks out a seat, or uses a borrowed one. Fails if no seat is free. */
  public Seat take() throws LicetException, InterruptedException {
    return new Seat(ask("take", place -> { }), onLost, onRegained, onIdle, onNotice);
  }

  /**
   * Checks out a seat, and waits in the queue if none is free. The listener receives each new
   * position in the queue.
   */
  public Seat await(Consumer<Place> listener) throws LicetException, InterruptedException {
    return new Seat(ask("take\twait=1", listener), onLost, onRegained, onIdle, onNotice);
  }

  /**
   * Borrows a seat for the given number of days, during which {@link #take} works offline. Returns
   * the time at which the borrowed seat expires.
   */
  public Instant borrow(int days) throws LicetException, InterruptedException {
    return expiryOf(perform("borrow\tdays=" + days));
  }

  /** Returns a borrowed or activated seat before it expires. */
  public void returnBorrow() throws LicetException, InterruptedException {
    perform("return");
  }

  /**
   * Activates this machine, and holds its seat. Only the first call needs the license server. Later
   * ones return at once with the stored seat, which is then extended in the background. Closing the
   * seat leaves the machine activated.
   */
  public Seat activate() throws LicetException, InterruptedException {
    return new Seat(ask("activate", place -> { }), onLost, onRegained, onIdle, onNotice);
  }

  /**
   * Moves the user's activated seat here from the machine with the given host name, which may be
   * null if the user has only one. Returns the expiry time. Call {@link #activate} afterwards.
   */
  public Instant move(String from) throws LicetException, InterruptedException {
    return expiryOf(perform("move" + Protocol.field("move_from", from)));
  }

  /**
   * Writes a request file, to activate a computer without a network or to extend its period. On a
   * connected machine, {@code licet-seat borrow --for FILE --out RESPONSE} writes the response.
   * Unless moveFrom is null, the user's seat moves here from the machine with that host name.
   */
  public void writeRequest(Path file, String moveFrom) throws LicetException, InterruptedException {
    perform("write_request" + Protocol.field("file", file) + Protocol.field("move_from", moveFrom));
  }

  /**
   * Stores the seat in a response file. Returns the expiry time. Call {@link #activate} afterwards.
   */
  public Instant loadResponse(Path file) throws LicetException, InterruptedException {
    return expiryOf(perform("load_response" + Protocol.field("file", file)));
  }

  /**
   * Gives up this machine's seat, and writes the file for {@code licet-seat return --for FILE}.
   */
  public void writeReturn(Path file) throws LicetException, InterruptedException {
    perform("write_return" + Protocol.field("file", file));
  }

  /**
   * Spends uses of a counted product, all or none. After the error outcome_unknown or an
   * interruption, they may have been counted.
   */
  public Uses use(int count) throws LicetException, InterruptedException {
    return use(count, null);
  }

  /** Repeats the call whose exception had this request id. That never counts twice. */
  public Uses use(int count, String requestId) throws LicetException, InterruptedException {
    return countUses("use", count, requestId);
  }

  /** Sets uses aside for the lease time, by default for an hour. Call settle afterwards. */
  public Uses reserve(int count) throws LicetException, InterruptedException {
    return reserve(count, null);
  }

  /** Repeats a reservation, with the request id of its exception. */
  public Uses reserve(int count, String requestId) throws LicetException, InterruptedException {
    return countUses("reserve", count, requestId);
  }

  /** Spends some of the reserved uses, and releases the others. Failed work settles 0. */
  public Uses settle(String reservation, int count) throws LicetException, InterruptedException {
    return settle(reservation, count, null);
  }

  /** Repeats a settlement, with the request id of its exception. */
  public Uses settle(String reservation, int count, String requestId)
      throws LicetException, InterruptedException {
    return countUses("settle" + Protocol.field("reservation", reservation), count, requestId);
  }

  /** Reads the balance, to show it to the user. It is not verified, so decide nothing by it. */
  public Uses balance() throws LicetException, InterruptedException {
    return new Uses(perform("balance"));
  }

  private Uses countUses(String verb, int count, String requestId)
      throws LicetException, InterruptedException {
    if (!fields.getOrDefault("count", List.of()).isEmpty()) {
      throw new LicetException("bad_request", "The request has a count of seats.",
          "Pass the number of uses only to the call; nothing was sent.");
    }
    try {
      String more = Protocol.field("count", count) + Protocol.field("request_id", requestId);
      return new Uses(perform(verb + more));
    } catch (LicetException failure) {
      if (!"program_ended".equals(failure.getCode())) {
        throw failure;
      }
      throw new LicetException("outcome_unknown",
          "licet-seat has exited, so the uses may have been counted.",
          "Check the balance before you ask again.");
    }
  }

  private static Instant expiryOf(Map<String, String> grant) {
    return OffsetDateTime.parse(grant.get("expires")).toInstant();
  }

  private Map<String, String> perform(String verb) throws LicetException, InterruptedException {
    Child child = ask(verb, place -> { });
    child.close();
    return child.grant();
  }

  private Request set(String name, Object value) {
    fields.put(name, value == null ? List.of() : List.of(value.toString()));
    return this;
  }

  private Child ask(String verb, Consumer<Place> listener)
      throws LicetException, InterruptedException {
    byte[] line = Protocol.encode(verb, fields);
    Child child = new Child(Protocol.start(program, sha256), line);
    try {
      child.awaitGrant(listener);
      return child;
    } catch (LicetException failure) {
      child.close();
      throw Protocol.explainTooOld(failure, verb);
    } catch (Throwable failure) {
      child.close();
      throw failure;
    }
  }
}
