// EST with Bouncy Castle's `ESTService`, on Java's own TLS stack.

import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { JAVA_OPTIONS } from '../../checks/java.ts';
import { succeed } from '../../program.ts';
import type { Call, EstClient, EstProgram } from './client.ts';

const JARS = ['bcpkix', 'bcprov', 'bcutil'].map((name) => `/usr/share/java/${name}.jar`);

export const BOUNCY_CASTLE: EstProgram = {
  title: 'Bouncy Castle',
  programs: ['java', 'javac', ...JARS],
  open,
};

/** Takes its arguments as system properties, and prints the response's certificates. */
const SOURCE = `
import java.io.*;
import java.nio.file.*;
import java.security.KeyStore;
import java.security.cert.*;
import java.util.*;
import javax.net.ssl.*;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.est.*;
import org.bouncycastle.est.jcajce.*;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.*;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.util.Store;

public class Est {
  public static void main(String[] trustFiles) throws Exception {
    java.security.Security.addProvider(new BouncyCastleProvider());
    Set<TrustAnchor> anchors = new HashSet<>();
    for (String file : trustFiles) anchors.add(new TrustAnchor(certificate(file), null));
    var trust = JcaJceUtils.getCertPathTrustManager(anchors, null);
    var builder = new JsseESTServiceBuilder(System.getProperty("server"), trust);
    if (System.getProperty("label") != null) builder.withLabel(System.getProperty("label"));
    if (System.getProperty("key") != null) builder.withKeyManagers(identity());
    try (var out = new JcaPEMWriter(new OutputStreamWriter(System.out))) {
      for (var each : request(builder.build()).getMatches(null)) out.writeObject(each);
    }
  }

  static Store<X509CertificateHolder> request(ESTService service) throws Exception {
    if (System.getProperty("csr") == null) return service.getCACerts().getCertificateStore();
    var csr = new PKCS10CertificationRequest(Files.readAllBytes(Path.of(System.getProperty("csr"))));
    if (System.getProperty("login") == null) return service.simpleEnroll(true, csr, null).getStore();
    String[] login = System.getProperty("login").split(":");
    var auth = new JcaHttpAuthBuilder(null, login[0], login[1].toCharArray()).build();
    return service.simpleEnroll(false, csr, auth).getStore();
  }

  static KeyManager[] identity() throws Exception {
    var info = (PrivateKeyInfo) new PEMParser(new FileReader(System.getProperty("key"))).readObject();
    var key = new JcaPEMKeyConverter().setProvider("BC").getPrivateKey(info);
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    Certificate[] chain = { certificate(System.getProperty("certificate")) };
    store.setKeyEntry("device", key, new char[0], chain);
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory.getKeyManagers();
  }

  static X509Certificate certificate(String file) throws Exception {
    var factory = CertificateFactory.getInstance("X.509");
    return (X509Certificate) factory.generateCertificate(new FileInputStream(file));
  }
}`;

async function open(home: string): Promise<EstClient> {
  const classPath = ['-cp', [home, ...JARS].join(delimiter)];
  const source = join(home, 'Est.java');
  writeFileSync(source, SOURCE);
  await succeed('javac', [...JAVA_OPTIONS.map((option) => `-J${option}`), ...classPath, source]);
  const run = ({ server, label, trustFiles }: Call, more: object = {}): Promise<string> => {
    const properties = Object.entries({ server, label, ...more })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `-D${name}=${value}`);
    return succeed('java', [...JAVA_OPTIONS, ...classPath, ...properties, 'Est', ...trustFiles]);
  };
  return {
    caCertificates: run,
    enroll: (call, csr, login) => run(call, { csr, login }),
    renew: (call, csr, { certificateFile: certificate, keyFile: key }) => {
      return run(call, { csr, certificate, key });
    },
  };
}
