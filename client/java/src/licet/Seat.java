package licet;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A seat that renews itself until it is closed. It is thread-safe. */
public final class Seat implements AutoCloseable {
  private final Child child;
  private volatile long nextActivity = Child.steadyMillis();

  Seat(Child child, Consumer<LicetException> lost, Runnable regained, Consumer<Duration> idle,
      Consumer<String> notice) {
    this.child = child;
    Child.daemon(() -> watch(lost, regained, idle, notice)).start();
  }

  /**
   * Returns whether the seat may be used now. It normally returns immediately, but waits up to two
   * seconds if a confirmation from licet-seat is overdue, for example after the computer has slept.
   */
  public boolean isHeld() {
    return child.verdict() == null;
  }

  /** Throws a LicetException unless the seat is held. */
  public void check() throws LicetException {
    LicetException loss = child.verdict();
    if (loss != null) {
      throw loss;
    }
  }

  /**
   * Reports user activity, so that the seat is not released as idle. It is cheap enough to call on
   * every key press.
   */
  public void active() {
    if (Child.steadyMillis() >= nextActivity) {
      nextActivity = Child.steadyMillis() + 1000;
      child.send("active\n".getBytes(UTF_8));
    }
  }

  /** Returns the contract's custom values, such as the product's edition. */
  public Map<String, String> values() {
    return Protocol.under("value.", child.grant());
  }

  /**
   * Returns the seat's shared resources, such as test rigs, or an empty list for a vendor's seat.
   * They never change. If the seat is lost, close it once you have stopped using them.
   */
  public List<Resource> resources() {
    Map<String, String> grant = child.grant();
    return Stream.iterate(0, i -> i + 1)
        .map(i -> Protocol.under("resource." + i + ".", grant))
        .takeWhile(fields -> !fields.isEmpty())
        .map(Resource::new)
        .collect(Collectors.toUnmodifiableList());
  }

  /** Returns the pool that the seat comes from. */
  public String pool() {
    return child.grant().get("pool");
  }

  /** Returns the expiry time of the seat, if it is borrowed. */
  public Optional<Instant> borrowedUntil() {
    return moment("expires");
  }

  /** Returns whether the seat belongs to a trial. */
  public boolean isTrial() {
    return child.grant().containsKey("trial");
  }

  /** Returns when the seat's contract or pool expires, if an expiry is known. */
  public Optional<Instant> contractEnds() {
    return moment("contract_ends");
  }

  /** Returns the time until which the seat stays valid, if there is a network outage. */
  public Optional<Instant> cutUntil() {
    return moment("cut_until");
  }

  private Optional<Instant> moment(String field) {
    return Optional.ofNullable(child.grant().get(field))
        .map(text -> OffsetDateTime.parse(text).toInstant());
  }

  /** Releases the seat, which takes at most five seconds. Further calls do nothing. */
  @Override
  public void close() {
    child.close();
  }

  private void watch(Consumer<LicetException> lost, Runnable regained, Consumer<Duration> idle,
      Consumer<String> notice) {
    // Null while the seat is held, and otherwise whether its loss is temporary.
    Boolean told = null;
    for (boolean ended = false; !ended; ) {
      try {
        final long idleIn = child.awaitNews();
        final String message = child.takeNotice();
        ended = child.isEnded();
        LicetException loss = child.verdict();
        if (child.isClosed()) {
          return;
        }
        Boolean before = told;
        told = loss == null ? null : loss.isTemporary();
        if (!Objects.equals(before, told)) {
          if (loss != null) {
            lost.accept(loss);
          } else {
            regained.run();
          }
        }
        if (idleIn > 0 && loss == null) {
          idle.accept(Duration.ofSeconds(idleIn));
        }
        if (message != null && loss == null) {
          notice.accept(message);
        }
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeException e) {
        // A listener that fails must still hear of the next loss.
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
    }
  }
}
