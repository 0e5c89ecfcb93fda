package licet;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** A position in the queue. */
public final class Place {
  private final Map<String, String> fields;

  Place(Map<String, String> fields) {
    this.fields = fields;
  }

  /** Returns the position, starting at 1. */
  public int position() {
    return Integer.parseInt(fields.get("position"));
  }

  /** Returns the number of requests ahead of this one. */
  public int ahead() {
    return Integer.parseInt(fields.get("ahead"));
  }

  /** Returns a message if an outage delays the request. Show it instead of the position. */
  public Optional<String> message() {
    return Optional.ofNullable(fields.get("message"));
  }

  /** Returns the estimated wait, if it is known. */
  public Optional<Duration> estimate() {
    return Optional.ofNullable(fields.get("estimate")).map(Long::valueOf).map(Duration::ofSeconds);
  }
}
