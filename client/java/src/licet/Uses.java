package licet;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** The balance of a counted product after a call. */
public final class Uses {
  private final Map<String, String> fields;

  Uses(Map<String, String> fields) {
    this.fields = Map.copyOf(fields);
  }

  /** Returns the uses that are left, without the overdraft. */
  public long left() {
    return Long.parseLong(fields.get("left"));
  }

  /** Returns the further uses that the overdraft allows. */
  public long overdraftLeft() {
    return Long.parseLong(fields.get("overdraft_left"));
  }

  /** Returns the uses that were spent. */
  public long used() {
    return Long.parseLong(fields.get("used"));
  }

  /** Returns the spent uses that came from the overdraft. */
  public long overage() {
    return Long.parseLong(fields.get("overage"));
  }

  /** Returns the uses that wait to be settled. */
  public long reserved() {
    return Long.parseLong(fields.get("reserved"));
  }

  /** Returns when further uses arrive, if any will. */
  public Optional<Instant> returns() {
    return Optional.ofNullable(fields.get("returns")).map(Instant::parse);
  }

  /** Returns the secret to pass to Request.settle, or "" unless uses were reserved. */
  public String reservation() {
    return fields.getOrDefault("reservation", "");
  }
}
