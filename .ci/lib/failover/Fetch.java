// Fetches the ACME directory and the CRL four times a second, for at most five minutes. It uses the
// classes that acme4j and Java's revocation checker use. Prints the time, `directory` or `crl`, and `ok`
// or the error.
// Usage: java -Djavax.net.ssl.trustStore=FILE Fetch DIRECTORY_URL CRL_URL

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;

public class Fetch {
  private static final int TIMEOUT_MS = 2_000;
  private static final int PAUSE_MS = 250;

  private interface Attempt {
    void run() throws Exception;
  }

  public static void main(String[] urls) {
    var client = HttpClient.newHttpClient();
    var request = HttpRequest.newBuilder(URI.create(urls[0])).timeout(Duration.ofMillis(TIMEOUT_MS)).build();
    repeat("directory", () -> {
      int status = client.send(request, BodyHandlers.discarding()).statusCode();
      if (status != 200) throw new IllegalStateException("HTTP " + status);
    });
    repeat("crl", () -> {
      var connection = URI.create(urls[1]).toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MS);
      connection.setReadTimeout(TIMEOUT_MS);
      try (var input = connection.getInputStream()) {
        CertificateFactory.getInstance("X.509").generateCRL(input);
      }
    });
  }

  private static void repeat(String name, Attempt attempt) {
    var end = Instant.now().plusSeconds(300);
    new Thread(() -> {
      while (Instant.now().isBefore(end)) {
        String outcome = "ok";
        try {
          attempt.run();
        } catch (Exception error) {
          outcome = error.toString();
        }
        System.out.println(System.currentTimeMillis() + " " + name + " " + outcome);
        try {
          Thread.sleep(PAUSE_MS);
        } catch (InterruptedException error) {
          return;
        }
      }
    }).start();
  }
}
