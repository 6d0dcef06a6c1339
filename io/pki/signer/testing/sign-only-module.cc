// A PKCS#11 module for tests that, like a cloud KMS, can only sign. It forwards to SoftHSM, and
// logs through std::cerr and environ as modules written in C++ do.
// Like a YubiHSM 2, it limits the length of messages, and a refused object breaks the session.
// TEST_MODULE_FAULT=device makes C_CreateObject fail, =label makes it generate misnamed keys, and
// =sign makes it refuse all messages. Logins and closed sessions are appended to TEST_MODULE_LOG.

#include <algorithm>
#include <cstdlib>
#include <dlfcn.h>
#include <fstream>
#include <iostream>
#include <string>
#include <unistd.h>

using Word = unsigned long;
struct Attribute { Word type; char *value; Word length; };
struct FunctionList { Word version; void *at[68]; };
enum { CLOSE_SESSION = 13, LOGIN = 18, CREATE_OBJECT = 20, FIND_OBJECTS_INIT = 26, SIGN = 43 };
enum { GENERATE_KEY_PAIR = 59 };
enum { CKA_LABEL = 3, MAX_MESSAGE_BYTES = 2000 };
enum { CKR_DATA_LEN_RANGE = 0x21, CKR_DEVICE_ERROR = 0x30, CKR_FUNCTION_NOT_SUPPORTED = 0x54 };

static FunctionList *softhsm, functions;
static bool hasRefusedObject;

static void record(const char *event) {
  if (const char *file = getenv("TEST_MODULE_LOG")) std::ofstream(file, std::ios::app) << event << ' ';
}

// The real module would hang.
static void requireUsableSession() {
  if (!hasRefusedObject) return;
  record("deadlock");
  _exit(1);
}

static bool hasFault(const std::string &name) {
  for (char **entry = environ; *entry; entry++)
    if (*entry == "TEST_MODULE_FAULT=" + name) return true;
  return false;
}

static Word login(Word session, Word user, const char *pin, Word length) {
  record("login");
  std::cerr << "login with " << std::string(pin, length) << std::endl;
  return ((decltype(&login))softhsm->at[LOGIN])(session, user, pin, length);
}

static Word closeSession(Word session) {
  requireUsableSession();
  record("close");
  return ((decltype(&closeSession))softhsm->at[CLOSE_SESSION])(session);
}

static Word findObjectsInit(Word session, Attribute *attributes, Word count) {
  requireUsableSession();
  return ((decltype(&findObjectsInit))softhsm->at[FIND_OBJECTS_INIT])(session, attributes, count);
}

static Word sign(Word session, char *message, Word length, char *out, Word *outLength) {
  Word result = ((decltype(&sign))softhsm->at[SIGN])(session, message, length, out, outLength);
  return length > MAX_MESSAGE_BYTES || hasFault("sign") ? CKR_DATA_LEN_RANGE : result;
}

static Word createObject(Word, Attribute *, Word, Word *) {
  hasRefusedObject = true;
  return hasFault("device") ? CKR_DEVICE_ERROR : CKR_FUNCTION_NOT_SUPPORTED;
}

static Word generate(Word session, void *mechanism, Attribute *publicKey, Word publicCount,
                     Attribute *privateKey, Word privateCount, Word *publicOut, Word *privateOut) {
  if (!hasFault("label")) {
    std::cout << "create keys in the cloud console" << std::endl;
    return CKR_FUNCTION_NOT_SUPPORTED;
  }
  std::for_each(privateKey, privateKey + privateCount, [](Attribute &attribute) {
    if (attribute.type == CKA_LABEL) attribute.length--;
  });
  return ((decltype(&generate))softhsm->at[GENERATE_KEY_PAIR])(
      session, mechanism, publicKey, publicCount, privateKey, privateCount, publicOut, privateOut);
}

extern "C" Word C_GetFunctionList(FunctionList **list) {
  void *library = dlopen(SOFTHSM, RTLD_NOW | RTLD_DEEPBIND);
  ((decltype(&C_GetFunctionList))dlsym(library, "C_GetFunctionList"))(&softhsm);
  functions = *softhsm;
  functions.at[CLOSE_SESSION] = (void *)closeSession;
  functions.at[FIND_OBJECTS_INIT] = (void *)findObjectsInit;
  functions.at[SIGN] = (void *)sign;
  functions.at[LOGIN] = (void *)login;
  functions.at[CREATE_OBJECT] = (void *)createObject;
  functions.at[GENERATE_KEY_PAIR] = (void *)generate;
  *list = &functions;
  return 0;
}
