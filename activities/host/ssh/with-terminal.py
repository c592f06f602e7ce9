# Runs its arguments with a dummy controlling terminal, leaving stdin, stdout and stderr unchanged. For Python 2 and 3.
import fcntl, os, sys, termios
master, terminal = os.openpty()
leads = os.getsid(0) == os.getpid()
if leads:
    fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
if os.fork() == 0:
    import signal
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    if not leads:
        os.setsid()
        fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
    os.execvp(sys.argv[1], sys.argv[1:])
status = os.wait()[1]
os._exit(128 + (status & 127) if status & 127 else status >> 8)
