// Runs a benchmark as if its brokers were in a cloud: cloud SYNC_US ROUND_TRIP_US PROGRAM [ARGUMENT ...]
//
// Every fsync and fdatasync takes SYNC_US longer, and every loopback connection that a broker opens gets a round trip of
// ROUND_TRIP_US. A broker is any process below PROGRAM that listens on a port, so load generators connect directly.
//
// A seccomp filter reports these system calls to this process. Unlike LD_PRELOAD, that also works for Go, unlike strace it costs
// the other calls nothing, and unlike netem it needs neither root nor a kernel module. It needs Linux 5.19.
#define _GNU_SOURCE
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// The number of syncs that can be delayed at the same time.
enum { HANDLER_COUNT = 32 };
enum { PID_MAX = 1 << 22, READ_BYTES = 256 * 1024 };

static long sync_us, one_way_us;
static int notifications;
static pid_t benchmark;
static atomic_bool is_broker[PID_MAX];

static long must(long result, const char *what) {
  if (result < 0) {
    perror(what);
    exit(1);
  }
  return result;
}

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void start_thread(void *(*run)(void *), void *argument) {
  pthread_t thread;
  must(-pthread_create(&thread, NULL, run, argument), "pthread_create");
  pthread_detach(thread);
}

struct chunk {
  struct chunk *next;
  long due_us;
  size_t length;
  char bytes[];
};

// One direction of a delayed connection. It owns both descriptors.
struct direction {
  int from, to;
};

static void *relay(void *argument) {
  struct direction *direction = argument;
  struct pollfd input = {direction->from, POLLIN, 0};
  struct chunk *first = NULL, *last = NULL;
  char *buffer = malloc(READ_BYTES);
  while (input.fd >= 0 || first != NULL) {
    long wait_us = first == NULL ? 1000000 : first->due_us - now_us();
    if (wait_us <= 0) {
      struct chunk *due = first;
      first = due->next;
      if (send(direction->to, due->bytes, due->length, MSG_NOSIGNAL) < 0) input.fd = -1;
      free(due);
    } else if (ppoll(&input, 1, &(struct timespec){wait_us / 1000000, wait_us % 1000000 * 1000}, NULL) > 0) {
      ssize_t length = read(input.fd, buffer, READ_BYTES);
      if (length <= 0) {
        input.fd = -1;
        continue;
      }
      struct chunk *chunk = malloc(sizeof *chunk + length);
      *chunk = (struct chunk){NULL, now_us() + one_way_us, length};
      memcpy(chunk->bytes, buffer, length);
      if (first == NULL) first = chunk;
      else last->next = chunk;
      last = chunk;
    }
  }
  shutdown(direction->to, SHUT_WR);
  close(direction->from);
  close(direction->to);
  free(buffer);
  free(direction);
  return NULL;
}

static void start_relay(int from, int to) {
  struct direction *direction = malloc(sizeof *direction);
  *direction = (struct direction){dup(from), dup(to)};
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  start_thread(relay, direction);
}

// Connects a broker's socket to a relay, and the relay to the address. Returns 0 or an error number.
static int connect_through_relay(int client, struct sockaddr_in6 address, socklen_t length) {
  struct sockaddr *any = (struct sockaddr *)&address;
  int server = must(socket(any->sa_family, SOCK_STREAM, 0), "socket");
  int error = connect(server, any, length) < 0 ? errno : 0;
  if (error == 0) {
    int listener = must(socket(any->sa_family, SOCK_STREAM, 0), "socket");
    // The port has the same position in the addresses of IPv4 and IPv6.
    address.sin6_port = 0;
    must(bind(listener, any, length), "bind");
    must(listen(listener, 1), "listen");
    must(getsockname(listener, any, &length), "getsockname");
    error = connect(client, any, length) < 0 ? errno : 0;
    if (error == 0 || error == EINPROGRESS) {
      int accepted = must(accept(listener, NULL, NULL), "accept");
      start_relay(accepted, server);
      start_relay(server, accepted);
      close(accepted);
    }
    close(listener);
  }
  close(server);
  return error;
}

// Performs a broker's call of connect. Returns 0 or an error number, or -1 if the kernel should perform the call.
static int connect_for(pid_t broker, const __u64 *arguments) {
  struct sockaddr_in6 address = {0};
  socklen_t length = arguments[2];
  if (length > sizeof address) return -1;
  struct iovec here = {&address, length}, there = {(void *)arguments[1], length};
  if (process_vm_readv(broker, &here, 1, &there, 1, 0) < 0) return -1;
  int process = syscall(SYS_pidfd_open, broker, 0);
  int client = syscall(SYS_pidfd_getfd, process, arguments[0], 0);
  int protocol = 0;
  getsockopt(client, SOL_SOCKET, SO_PROTOCOL, &protocol, &(socklen_t){sizeof protocol});
  int error = protocol == IPPROTO_TCP ? connect_through_relay(client, address, length) : -1;
  close(client);
  close(process);
  return error;
}

// Returns 0 if the thread has ended.
static pid_t process_of(pid_t thread) {
  char text[256];
  snprintf(text, sizeof text, "/proc/%d/status", thread);
  FILE *status = fopen(text, "r");
  if (status == NULL) return 0;
  pid_t process = 0;
  while (process == 0 && fgets(text, sizeof text, status) != NULL) sscanf(text, "Tgid: %d", &process);
  fclose(status);
  return process;
}

static void *handle_calls(void *unused) {
  for (;;) {
    struct seccomp_notif call = {0};
    if (ioctl(notifications, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) continue;
    int error = -1;
    if (call.data.nr == SYS_listen || call.data.nr == SYS_connect) {
      pid_t process = process_of(call.pid);
      // The benchmark itself listens only to find free ports.
      if (call.data.nr == SYS_listen) is_broker[process] = process != benchmark;
      else if (is_broker[process]) error = connect_for(process, call.data.args);
    } else usleep(sync_us);
    struct seccomp_notif_resp response = {.id = call.id};
    if (error < 0) response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    else response.error = -error;
    ioctl(notifications, SECCOMP_IOCTL_NOTIF_SEND, &response);
  }
  return unused;
}

#define REPORT(call) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)

// A filter applies to one thread and its descendants. This thread installs it, so that the other threads can still connect.
static void *start_benchmark(void *command) {
  struct sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      REPORT(SYS_fsync), REPORT(SYS_fdatasync), REPORT(SYS_listen), REPORT(SYS_connect),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
  // Without the second flag, each signal would restart the delay. Without the third, the kernel may turn off speculation.
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "prctl");
  notifications = must(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter), "seccomp");
  benchmark = must(fork(), "fork");
  if (benchmark == 0) must(execvp(*(char **)command, command), *(char **)command);
  return NULL;
}

static void pass_on(int signal) { kill(benchmark, signal); }

int main(int count, char **words) {
  if (count < 4) {
    fputs("Usage: cloud SYNC_US ROUND_TRIP_US PROGRAM [ARGUMENT ...]\n", stderr);
    return 2;
  }
  sync_us = atol(words[1]);
  one_way_us = atol(words[2]) / 2;
  pthread_t starter;
  must(-pthread_create(&starter, NULL, start_benchmark, words + 3), "pthread_create");
  pthread_join(starter, NULL);
  signal(SIGINT, pass_on);
  signal(SIGTERM, pass_on);
  // By default, the kernel may end a sleep 50 µs late.
  prctl(PR_SET_TIMERSLACK, 1);
  for (int index = 0; index < HANDLER_COUNT; index++) start_thread(handle_calls, NULL);
  int status;
  must(waitpid(benchmark, &status, 0), "waitpid");
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
