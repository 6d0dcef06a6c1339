// Verifies a TLS server's chain as Java's TLS client does, apart from the hostname.
// Usage: java Verify ROOT_FILE CHAIN_FILE

import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

public class Verify {
  public static void main(String[] files) throws Exception {
    var roots = KeyStore.getInstance(KeyStore.getDefaultType());
    roots.load(null);
    roots.setCertificateEntry("root", read(files[0])[0]);
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(roots);
    var manager = (X509TrustManager) factory.getTrustManagers()[0];
    var chain = read(files[1]);
    try {
      // Java calls the key exchange of TLS 1.3 UNKNOWN.
      manager.checkServerTrusted(chain, "UNKNOWN");
    } catch (CertificateException error) {
      System.err.println(error.getMessage());
      System.exit(1);
    }
  }

  private static X509Certificate[] read(String file) throws Exception {
    try (var input = new FileInputStream(file)) {
      var certificates = CertificateFactory.getInstance("X.509").generateCertificates(input);
      return certificates.toArray(X509Certificate[]::new);
    }
  }
}
