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
 * What to ask for. Only the product is required, and null leaves a setting out.
 *
 * <pre>{@code
 * try (Seat seat = new Request("cad").vendorKey(KEY).take()) {
 *   ...
 * }
 * }</pre>
 *
 * <p>To cancel a call that waits, interrupt its thread.
 */
public final class Request {
  /** As the days of a borrow: as many as the pool and the contract allow. */
  public static final int LONGEST = 3650;

  private final Map<String, List<String>> fields = new LinkedHashMap<>();
  private Path program;
  private String sha256;
  private Consumer<LicetException> onLost = loss -> { };
  private Runnable onRegained = () -> { };
  private Consumer<Duration> onIdle = left -> { };
  private Consumer<String> onNotice = System.err::println;

  /** Begins a request for a product, by its name in your contracts. */
  public Request(String product) {
    set("product", product);
  }

  /** Sets your public key: PEM, or its line of base64. Without it, any server is believed. */
  public Request vendorKey(String key) {
    return set("vendor_key", key);
  }

  /** Sets your name, which prefers the connection file NAME.licet to default.licet. */
  public Request vendor(String name) {
    return set("vendor", name);
  }

  /** Names a connection file to use instead of those in the usual places. */
  public Request connection(Path file) {
    return set("connection", file);
  }

  /** Says where licet-seat is, if not beside the jar or the host program, nor in its bundle. */
  public Request program(Path file) {
    program = file;
    return this;
  }

  /** Sets the SHA-256 that licet-seat must have, in hex; or several, with spaces between them. */
  public Request sha256(String digests) {
    sha256 = digests;
    return this;
  }

  /** Names the pool, instead of letting licet choose. */
  public Request pool(String name) {
    return set("pool", name);
  }

  /** Names the user, instead of the login. */
  public Request user(String name) {
    return set("user", name);
  }

  /** Names the device, instead of the host. */
  public Request client(String name) {
    return set("client", name);
  }

  /** Names the project to connect to. */
  public Request project(String name) {
    return set("project", name);
  }

  /** Names the cost centre to charge. */
  public Request costCentre(String name) {
    return set("cost_centre", name);
  }

  /** Names the user's groups. */
  public Request groups(String... names) {
    fields.put("group", names == null ? List.of() : List.of(names));
    return this;
  }

  /** States the date of your release. */
  public Request released(LocalDate date) {
    return set("released", date);
  }

  /** Asks for more than one seat. */
  public Request count(int seats) {
    return set("count", seats);
  }

  /** Asks for a lease time other than the pool's. */
  public Request ttl(Duration ttl) {
    return set("ttl", ttl == null ? null : ttl.getSeconds());
  }

  /** Sets what to call, on the seat's own thread, when the seat is lost. */
  public Request onLost(Consumer<LicetException> listener) {
    onLost = listener == null ? loss -> { } : listener;
    return this;
  }

  /** Sets what to call, on the seat's own thread, when a lost seat is held again. */
  public Request onRegained(Runnable listener) {
    onRegained = listener == null ? () -> { } : listener;
    return this;
  }

  /** Sets what gets the time after which the seat is taken back without activity. */
  public Request onIdle(Consumer<Duration> listener) {
    onIdle = listener == null ? left -> { } : listener;
    return this;
  }

  /**
   * Sets what gets a sentence for the user: the site is cut off, the seat will soon end, or all is
   * well again. Without a listener, it goes to standard error.
   */
  public Request onNotice(Consumer<String> listener) {
    onNotice = listener == null ? System.err::println : listener;
    return this;
  }

  /** Takes a seat, or uses a borrowed one. It fails if none is free. */
  public Seat take() throws LicetException, InterruptedException {
    return new Seat(ask("take", place -> { }), onLost, onRegained, onIdle, onNotice);
  }

  /** Takes a seat, and waits in the queue if none is free. Each new place goes to the listener. */
  public Seat await(Consumer<Place> listener) throws LicetException, InterruptedException {
    return new Seat(ask("take\twait=1", listener), onLost, onRegained, onIdle, onNotice);
  }

  /** Borrows a seat, so that taking it needs no network for so many days. Returns the end. */
  public Instant borrow(int days) throws LicetException, InterruptedException {
    Child child = ask("borrow\tdays=" + days, place -> { });
    child.close();
    return OffsetDateTime.parse(child.grant().get("expires")).toInstant();
  }

  /** Gives a borrowed seat back early. */
  public void returnBorrow() throws LicetException, InterruptedException {
    ask("return", place -> { }).close();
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
    } catch (Throwable failure) {
      child.close();
      throw failure;
    }
  }
}
