package licet;

import java.util.Map;

/** A shared resource, such as a test rig. */
public final class Resource {
  private final Map<String, String> fields;

  Resource(Map<String, String> fields) {
    this.fields = fields;
  }

  /** Returns the resource's number in its pool. */
  public int number() {
    return Integer.parseInt(fields.get("number"));
  }

  /** Returns the resource's name, or its number if it has none. */
  public String name() {
    return fields.get("name");
  }

  /** Returns the values that the operator has attached to the resource, such as its address. */
  public Map<String, String> values() {
    return Protocol.under("value.", fields);
  }
}
