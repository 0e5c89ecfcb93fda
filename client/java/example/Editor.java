import java.util.Scanner;
import licet.LicetException;
import licet.Request;
import licet.Seat;

/** An example editor that waits for a seat, and echoes your input while it holds the seat. */
public final class Editor {
  private Editor() {}

  /** The argument is the vendor's public key. A real program would have the key built in. */
  public static void main(String[] args) throws InterruptedException {
    Request request = new Request("editor").vendorKey(args.length > 0 ? args[0] : null);
    request.onLost(Editor::show);
    try (Seat seat = request.await(p -> System.out.println(
        p.message().orElse("You are number " + p.position() + ".")))) {
      Scanner lines = new Scanner(System.in);
      while (lines.hasNextLine()) {
        String line = lines.nextLine();
        seat.active();
        System.out.println(seat.isHeld() ? line : "Paused: there is no seat.");
      }
    } catch (LicetException e) {
      show(e);
      System.exit(1);
    }
  }

  private static void show(LicetException e) {
    System.out.println(e.getMessage() + " " + e.getAdvice());
  }
}
