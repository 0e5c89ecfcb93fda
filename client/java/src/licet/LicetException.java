package licet;

/**
 * Describes why a call failed or a seat was lost. Use the code in your program's logic, and show
 * the message and the advice to the user.
 */
public final class LicetException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String code;
  private final String advice;
  private final boolean temporary;
  private final String requestId;

  LicetException(String code, String message, String advice, boolean temporary) {
    this(code, message, advice, temporary, null);
  }

  LicetException(String code, String message, String advice, boolean temporary, String requestId) {
    super(message);
    this.requestId = requestId;
    this.code = code;
    this.advice = advice;
    this.temporary = temporary;
  }

  LicetException(String code, String message, String advice) {
    this(code, message, advice, false);
  }

  /** Returns a stable error code, such as "pool_full". */
  public String getCode() {
    return code;
  }

  /** Returns what the user can do about the error. */
  public String getAdvice() {
    return advice;
  }

  /** Returns whether the loss is temporary, and licet keeps trying to get the seat back. */
  public boolean isTemporary() {
    return temporary;
  }

  /** After outcome_unknown, returns the id with which to repeat a call about uses, or null. */
  public String getRequestId() {
    return requestId;
  }
}
