package licet;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One run of licet-seat, and what it has said so far. Its monitor guards the fields. */
final class Child {
  // How long an overdue confirmation is waited for, and how long the child gets to return a seat.
  private static final long GRACE_MS = 2000;
  private static final long CLOSE_MS = 5000;

  private final Process process;
  // It writes on a thread of its own, so that a child that is stopped blocks nobody.
  private final ThreadPoolExecutor writer = new ThreadPoolExecutor(0, 1, 5, TimeUnit.SECONDS,
      new ArrayBlockingQueue<>(16), Child::daemon, new ThreadPoolExecutor.DiscardPolicy());

  private Map<String, String> grant;
  private LicetException loss;
  private Place place;
  private long until;
  private long deadline;
  private Long grace;
  private long idleIn;
  private String notice;
  private boolean ended;
  private boolean closed;

  Child(Process process, byte[] request) {
    this.process = process;
    send(request);
    daemon(this::read).start();
  }

  static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "licet");
    thread.setDaemon(true);
    return thread;
  }

  static long steadyMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  /** Returns the fields of the last line that granted something. */
  synchronized Map<String, String> grant() {
    return grant;
  }

  synchronized boolean isEnded() {
    return ended;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  void awaitGrant(Consumer<Place> listener) throws LicetException, InterruptedException {
    for (Place told = null; ; listener.accept(told)) {
      synchronized (this) {
        while (grant == null && loss == null && place == told) {
          wait();
        }
        if (grant != null) {
          return;
        }
        if (loss != null) {
          throw verdict();
        }
        told = place;
      }
    }
  }

  /** Waits up to a second for a line. Returns the seconds of a new warning of idleness, or 0. */
  synchronized long awaitNews() throws InterruptedException {
    if (!ended && notice == null) {
      wait(1000);
    }
    long seconds = idleIn;
    idleIn = 0;
    return seconds;
  }

  /** Returns the latest notice once, or null. */
  synchronized String takeNotice() {
    String message = notice;
    notice = null;
    return message;
  }

  /** Returns why the seat can't be used now, or null if it can. */
  synchronized LicetException verdict() {
    while (loss == null) {
      if (confirmed()) {
        return null;
      }
      if (grace == null) {
        grace = steadyMillis() + GRACE_MS;
      }
      if (steadyMillis() >= grace || !pause()) {
        return new LicetException("unconfirmed", "The seat was not confirmed in time.",
            "Check your network, and that licet-seat is not suspended.", true);
      }
    }
    // A new one has the caller's stack trace.
    return new LicetException(
        loss.getCode(), loss.getMessage(), loss.getAdvice(), loss.isTemporary(),
        loss.getRequestId());
  }

  void send(byte[] line) {
    writer.execute(() -> {
      try {
        process.getOutputStream().write(line);
        process.getOutputStream().flush();
      } catch (IOException e) {
        // The child has ended, which shows when reading.
      }
    });
  }

  void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      loss = new LicetException("closed", "The seat was released.", "Check out a new seat.");
      notifyAll();
    }
    send("close\n".getBytes(UTF_8));
    writer.shutdown();
    // Unlike waitFor, this also waits on a thread that was interrupted.
    process.onExit().completeOnTimeout(process, CLOSE_MS, TimeUnit.MILLISECONDS).join();
    process.destroyForcibly();
  }

  private boolean pause() {
    try {
      wait(50);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private boolean confirmed() {
    return System.currentTimeMillis() < until && steadyMillis() < deadline;
  }

  private void read() {
    try (var lines = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        hear(Protocol.decode(line));
      }
    } catch (IOException e) {
      // The same as the end of the pipe.
    } finally {
      end();
    }
  }

  private synchronized void end() {
    ended = true;
    if (loss == null || loss.isTemporary()) {
      loss = new LicetException("program_ended", "The license helper licet-seat has exited.",
          "Restart the application.");
    }
    notifyAll();
  }

  private synchronized void hear(Map<String, String> fields) {
    switch (closed ? "" : fields.get("")) {
      case "held":
      case "borrowed":
      case "returned":
      case "written":
      case "uses":
        grant = fields;
        loss = null;
        until = Long.parseLong(fields.getOrDefault("until", "0"));
        deadline = steadyMillis() + Long.parseLong(fields.getOrDefault("for", "0"));
        grace = confirmed() ? null : grace;
        break;
      case "lost":
      case "error":
        loss = new LicetException(fields.get("code"), fields.get("message"),
            fields.getOrDefault("advice", ""), "1".equals(fields.get("retry")),
            fields.get("request_id"));
        break;
      case "waiting":
        place = new Place(fields);
        break;
      case "idle":
        idleIn = Long.parseLong(fields.get("in"));
        break;
      case "notice":
        notice = fields.get("message");
        break;
      case "closed":
        loss = new LicetException("closed", "The seat was released.", "Check out a new seat.");
        break;
      default:
        return;
    }
    notifyAll();
  }
}
