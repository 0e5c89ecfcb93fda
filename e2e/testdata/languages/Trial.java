import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.stream.Collectors;
import licet.LicetException;
import licet.Request;
import licet.Seat;
import licet.Uses;

/** The application of TestLanguages, which explains its commands. */
final class Trial {
  private static final BufferedReader IN =
      new BufferedReader(new InputStreamReader(System.in, UTF_8));
  private static Seat seat;

  public static void main(String[] args) throws IOException {
    Request request = new Request("cad").pool(setting()).user(setting()).vendorKey(setting())
        .connection(path()).program(path()).sha256(setting())
        .onLost(e -> tell("lost", e)).onRegained(() -> say("regained"))
        .onIdle(left -> say(left.isZero() ? "idle never" : "idle soon"))
        .onNotice(message -> say("notice " + message));
    for (String command = IN.readLine(); command != null; command = IN.readLine()) {
      try {
        obey(request, command);
      } catch (LicetException e) {
        tell("error", e);
      } catch (InterruptedException e) {
        say("error cancelled");
      }
    }
  }

  private static void obey(Request request, String command)
      throws LicetException, InterruptedException, IOException {
    if (command.equals("take")) {
      seat = request.take();
      say("held");
    } else if (command.equals("wait") || command.equals("cancel")) {
      seat = request.await(place -> {
        say("waiting " + place.message().orElse("" + place.position()));
        if (command.equals("cancel")) {
          Thread.currentThread().interrupt();
        }
      });
      say("held");
    } else if (command.equals("check")) {
      seat.check();
      say(seat.borrowedUntil().isPresent() ? "held borrowed" : "held");
    } else if (command.equals("cut")) {
      say("cut " + seat.cutUntil().map(Object::toString).orElse("none"));
    } else if (command.equals("value")) {
      say("value " + seat.values().get("edition"));
    } else if (command.equals("active")) {
      seat.active();
    } else if (command.equals("borrow")) {
      say("borrowed " + request.borrow(2));
    } else if (command.equals("activate")) {
      say("borrowed " + request.borrow(Request.LONGEST));
    } else if (command.equals("contract")) {
      say((seat.isTrial() ? "trial " : "bought ")
          + seat.contractEnds().map(Object::toString).orElse("none"));
    } else if (command.equals("return")) {
      request.returnBorrow();
      say("returned");
    } else if (command.equals("start")) {
      seat = request.activate();
      say("held");
    } else if (command.equals("move")) {
      say("borrowed " + request.move(setting()));
    } else if (command.equals("write-request")) {
      request.writeRequest(path(), setting());
      say("written");
    } else if (command.equals("load-response")) {
      say("borrowed " + request.loadResponse(path()));
    } else if (command.equals("write-return")) {
      request.writeReturn(path());
      say("written");
    } else if (command.equals("spend")) {
      Request export = new Request("export").pool(setting()).vendorKey(setting()).connection(path())
          .program(path());
      Uses used = export.use(3);
      Uses reserved = export.reserve(5);
      Uses settled = export.settle(reserved.reservation(), 2);
      say("spent " + used.left() + " " + reserved.reserved() + " " + settled.used() + " "
          + export.balance().left());
    } else if (command.equals("spawn")) {
      new ProcessBuilder("sleep", "600").start();
      say("spawned");
    } else if (command.equals("settings")) {
      request.vendor("acme").client("ws-9").project("bridge").costCentre("4711").count(2)
          .released(LocalDate.of(2026, 9, 1)).groups("design", "lyon").ttl(Duration.ofSeconds(77));
    } else if (command.equals("rig-b")) {
      request.seat("rig-b").job("nightly 7");
    } else if (command.equals("where")) {
      request.where("bus=can", "bus=wifi");
    } else if (command.equals("typo")) {
      request.licenseKey("ABC");
    } else if (command.equals("three")) {
      request.seat(null).count(3);
    } else if (command.equals("resources")) {
      say("resources " + seat.resources().stream()
          .map(x -> x.number() + "/" + x.name() + "/" + x.values().getOrDefault("address", ""))
          .map(text -> text + ";").collect(Collectors.joining()));
    } else if (command.equals("close")) {
      seat.close();
      say("closed");
    }
  }

  private static String setting() throws IOException {
    String line = IN.readLine();
    return line.isEmpty() ? null : line;
  }

  private static Path path() throws IOException {
    String line = setting();
    return line == null ? null : Path.of(line);
  }

  private static void say(String line) {
    System.out.println(line);
  }

  private static void tell(String word, LicetException e) {
    say(word + " " + e.getCode() + (e.isTemporary() ? " temporary|" : " final|") + e.getMessage()
        + "|" + e.getAdvice());
  }
}
