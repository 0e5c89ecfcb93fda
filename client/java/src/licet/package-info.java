/**
 * The Java client library for licet, a floating-license server. Start with {@link licet.Request}.
 *
 * <p>The library runs the helper program licet-seat as a child process, which talks to the license
 * server and renews the seat. Ship licet-seat next to this jar.
 */

package licet;
