/*
 * Does to a broker (LD_PRELOAD) what a loop device cannot. The file `mode` in $DISK_SHIM_FOLDER controls all later calls:
 *   error      syncs fail with EIO
 *   delay N    each sync takes N milliseconds longer
 *   hang       syncs block until the mode changes
 *   die N      each sync, rename and removal adds a line to the file `steps`, and the process is killed after the Nth
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define HANG_STEP_US 10000
/* All lines of `steps` have this length, so that its size counts the steps of all threads and processes. */
#define LINE_BYTES 256
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int open_control(const char *name, int flags) {
  char path[4096];
  const char *folder = getenv("DISK_SHIM_FOLDER");
  if (folder == NULL) return -1;
  snprintf(path, sizeof path, "%s/%s", folder, name);
  return open(path, flags | O_CLOEXEC, 0600);
}

/* Returns -1 unless the mode has this name, and otherwise its number or 0. */
static int mode(const char *name) {
  char text[64] = {0};
  int fd = open_control("mode", O_RDONLY);
  if (fd < 0) return -1;
  ssize_t length = read(fd, text, sizeof text - 1);
  close(fd);
  return length > 0 && strncmp(text, name, strlen(name)) == 0 ? atoi(text + strlen(name)) : -1;
}

static void die_if_due(int steps) {
  int last = mode("die");
  if (last >= 0 && lseek(steps, 0, SEEK_END) / LINE_BYTES >= last) raise(SIGKILL);
}

/* Returns the locked file `steps`, or -1 if steps are not counted. With the lock, no other thread takes a step after the last one. */
static int begin_step(void) {
  if (mode("die") < 0) return -1;
  int steps = open_control("steps", O_WRONLY | O_APPEND | O_CREAT);
  flock(steps, LOCK_EX);
  die_if_due(steps);
  return steps;
}

static int end_step(int steps, int result, const char *call, const char *path) {
  if (steps < 0) return result;
  int error = errno;
  if (result == 0) dprintf(steps, "%-7s%-*.*s\n", call, LINE_BYTES - 8, LINE_BYTES - 8, path);
  die_if_due(steps);
  close(steps);
  errno = error;
  return result;
}

static int sync_file(int fd, int (*real)(int)) {
  char link[64], path[4096] = {0};
  while (mode("hang") >= 0) usleep(HANG_STEP_US);
  if (mode("error") >= 0) {
    errno = EIO;
    return -1;
  }
  int delay_ms = mode("delay");
  if (delay_ms > 0) usleep(1000 * delay_ms);
  int steps = begin_step();
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (steps >= 0 && readlink(link, path, sizeof path - 1) < 0) abort();
  return end_step(steps, real(fd), "sync", path);
}

int fdatasync(int fd) {
  return sync_file(fd, REAL(fdatasync));
}

int fsync(int fd) {
  return sync_file(fd, REAL(fsync));
}

int rename(const char *from, const char *to) {
  int steps = begin_step();
  return end_step(steps, REAL(rename)(from, to), "rename", from);
}

int unlink(const char *path) {
  int steps = begin_step();
  return end_step(steps, REAL(unlink)(path), "remove", path);
}

int rmdir(const char *path) {
  int steps = begin_step();
  return end_step(steps, REAL(rmdir)(path), "remove", path);
}
