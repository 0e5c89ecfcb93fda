package licet;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The lines that licet-seat reads and writes, and how it is started. */
final class Protocol {
  private static final int LONGEST_LINE = 65536;
  private static final String NAME =
      System.getProperty("os.name").startsWith("Windows") ? "licet-seat.exe" : "licet-seat";

  private Protocol() {}

  static byte[] encode(String verb, Map<String, List<String>> fields) throws LicetException {
    StringBuilder line = new StringBuilder(verb);
    fields.forEach((name, values) -> values.forEach(value -> line.append(field(name, value))));
    byte[] bytes = line.append('\n').toString().getBytes(UTF_8);
    if (bytes.length > LONGEST_LINE) {
      throw new LicetException("bad_request", "The request is longer than 65,536 bytes.",
          "Correct the request; nothing was sent.");
    }
    return bytes;
  }

  /** Returns a field with the tab before it, or "" if the value is null. */
  static String field(String name, Object value) {
    if (value == null) {
      return "";
    }
    StringBuilder text = new StringBuilder("\t").append(name).append('=');
    for (char c : value.toString().toCharArray()) {
      text.append(c < ' ' || c == '%' ? String.format("%%%02X", (int) c) : c);
    }
    return text.toString();
  }

  /** Rewords the error with which every release rejects a word that it doesn't know. */
  static LicetException explainTooOld(LicetException failure, String request) {
    String unknown = ": \"" + request.split("\t")[0] + "\" is n";
    if (!String.valueOf(failure.getMessage()).contains(unknown)) {
      return failure;
    }
    return new LicetException("unsupported",
        "The license helper licet-seat is too old for this call.",
        "Install the licet-seat that came with the application.");
  }

  /** Returns a line's fields, and its word under the name "". */
  static Map<String, String> decode(String line) {
    String[] parts = line.split("\t", -1);
    Map<String, String> fields = new HashMap<>();
    for (int i = 1; i < parts.length; i++) {
      String[] pair = parts[i].split("=", 2);
      fields.put(unescape(pair[0]), pair.length == 2 ? unescape(pair[1]) : "");
    }
    fields.put("", parts[0]);
    return fields;
  }

  /** Returns the fields whose names begin with a prefix, under the rest of their names. */
  static Map<String, String> under(String prefix, Map<String, String> fields) {
    return fields.entrySet().stream()
        .filter(field -> field.getKey().startsWith(prefix))
        .collect(Collectors.toUnmodifiableMap(
            field -> field.getKey().substring(prefix.length()), Map.Entry::getValue));
  }

  private static String unescape(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
  }

  /** Starts licet-seat if it is the expected one. On Windows, Java gives it no window. */
  static Process start(Path program, String digests) throws LicetException {
    Path path = program != null ? program.toAbsolutePath() : find();
    try {
      if (digests != null && !digests.toLowerCase(Locale.ROOT).contains(sha256(path))) {
        throw unusable("wrong_program", path, "it is not the file that the vendor shipped");
      }
      return new ProcessBuilder(path.toString(), "keep", "1")
          .redirectError(ProcessBuilder.Redirect.DISCARD).start();
    } catch (NoSuchFileException e) {
      throw unusable("no_program", path, "there is no such file");
    } catch (IOException | NoSuchAlgorithmException e) {
      throw unusable("no_program", path, (e.getCause() != null ? e.getCause() : e).getMessage());
    }
  }

  private static String sha256(Path path) throws IOException, NoSuchAlgorithmException {
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(path));
    return String.format("%064x", new BigInteger(1, digest));
  }

  /** Looks beside the jar and the host program, and in each macOS bundle around them. */
  private static Path find() throws LicetException {
    Optional<Path> jar = jar();
    return jar.flatMap(Protocol::near)
        .or(() -> ProcessHandle.current().info().command().map(Path::of).flatMap(Protocol::near))
        .or(() -> jar.map(file -> file.resolveSibling(NAME)))
        .orElseThrow(() -> unusable("no_program", NAME,
            "the jar is not a file, so its path must be set with Request.program"));
  }

  private static Optional<Path> near(Path file) {
    return Stream.iterate(file.getParent(), Objects::nonNull, Path::getParent)
        .filter(directory -> directory.equals(file.getParent()) || directory.endsWith("Contents"))
        .flatMap(directory -> Stream.of("", "Helpers", "MacOS", "Resources")
            .map(place -> directory.resolve(place).resolve(NAME)))
        .filter(Files::exists).findFirst();
  }

  private static Optional<Path> jar() {
    try {
      return Optional.of(
          Path.of(Protocol.class.getProtectionDomain().getCodeSource().getLocation().toURI()));
    } catch (URISyntaxException | RuntimeException e) {
      return Optional.empty();
    }
  }

  private static LicetException unusable(String code, Object path, String why) {
    return new LicetException(code, path + " can't be used: " + why + ".",
        "Reinstall the application, or contact its vendor.");
  }
}
